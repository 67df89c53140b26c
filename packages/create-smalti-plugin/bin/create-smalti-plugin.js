#!/usr/bin/env node

// This file exists because package managers link commands at install time, before the code that it imports
// has been built.
import '../dist/main.js';
