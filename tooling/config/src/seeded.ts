import fc from 'fast-check';

// Properties are tried with the same values in each run. Where one is to be tried with others, it says so.
fc.configureGlobal({ seed: 1 });
