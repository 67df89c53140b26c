import fc from 'fast-check';

// Property tests use the same values in every run, unless a test sets its own seed.
fc.configureGlobal({ seed: 1 });
