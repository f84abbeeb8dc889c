/**
 * Every setting, declared once in {@link dev.vertxmesh.settings.MeshSettings}; {@link
 * dev.vertxmesh.settings.Settings} has the values, from all sources.
 *
 * <p><b>Not API</b>, except for {@link dev.vertxmesh.settings.Settings} and the types that the API
 * names: it may change with any version.
 */
package dev.vertxmesh.settings;
