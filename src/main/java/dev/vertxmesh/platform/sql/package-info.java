/**
 * What arbiters and stores know about databases and their drivers, without linking against those.
 * Internal: it may change with any version.
 */
package dev.vertxmesh.platform.sql;
