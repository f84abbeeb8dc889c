/**
 * Small classes that the README and the manual show. They are compiled and run by tests; nothing of
 * the product depends on them.
 */
package examples;
