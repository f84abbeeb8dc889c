/**
 * The only classes of the agent that the application can see. They are on the boot class path, and
 * use only the JDK.
 *
 * <p><b>Not API</b>: it may change with any version.
 */
package dev.vertxmesh.javaagent.boot;
