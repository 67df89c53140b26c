// Vitest leaves all projects in the root, where a child process would not find the dependencies of the
// package under test.
process.chdir(process.env.TEST_PACKAGE_DIR ?? '.');
