/**
 * Runs Vert.x's own tests on what vertx-mesh provides in place of plain Vert.x. A class named
 * {@code *Suite} extends one of them, and {@code exclusions.properties} lists the tests that do not
 * apply. Run them with {@code mvn test-compile surefire:test@vertx-suites}.
 */
package dev.vertxmesh.suites;
