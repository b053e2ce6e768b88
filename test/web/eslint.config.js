// The rules of test/lint/javascript.
import js from '@eslint/js';
import globals from 'globals';

export default [
	js.configs.recommended,
	{
		languageOptions: {globals: globals.browser},
		rules: {
			'eqeqeq': 'error',
			'no-nested-ternary': 'error',
			'no-shadow': 'error',
			'no-var': 'error',
			'prefer-const': 'error',
			// Users' text must never become markup.
			'no-restricted-properties': ['error',
				...['innerHTML', 'outerHTML', 'insertAdjacentHTML'].map(property => ({property}))],
		},
	},
	{files: ['test/**'], languageOptions: {globals: globals.node}},
];
