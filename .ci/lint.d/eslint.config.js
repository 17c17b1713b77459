import js from '@eslint/js';
import stylistic from '@stylistic/eslint-plugin';
import globals from 'globals';

const PAGES = '**/Pages/*.js';

export default [
  js.configs.recommended,
  {
    plugins: { '@stylistic': stylistic },
    languageOptions: { sourceType: 'module' },
    rules: {
      '@stylistic/max-len': ['error', 120],
      eqeqeq: ['error', 'smart'],
      'no-var': 'error',
      'prefer-const': 'error',
    },
  },
  // The browser tests run in Node.js, and pass functions to the page.
  { files: [PAGES, 'tests/**'], languageOptions: { globals: globals.browser } },
  { ignores: [PAGES], languageOptions: { globals: globals.node } },
];
