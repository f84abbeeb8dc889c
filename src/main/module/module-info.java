/**
 * Supervision for Vert.x. The build adds this descriptor to the jar; the sources are compiled on
 * the class path, because the capabilities refer to packages that Vert.x does not export.
 */
open module dev.vertxmesh {
  requires transitive io.vertx.core;
  requires HdrHistogram;
  requires com.fasterxml.jackson.annotation;
  requires com.fasterxml.jackson.core;
  requires com.fasterxml.jackson.databind;
  requires com.fasterxml.jackson.datatype.jdk8;
  requires io.netty.buffer;
  requires io.netty.codec;
  requires io.netty.codec.http;
  requires io.netty.codec.http2;
  requires io.netty.common;
  requires io.netty.handler;
  requires io.netty.transport;
  requires io.vertx.auth.common;
  requires io.vertx.core.logging;
  requires io.vertx.web;
  requires java.management;
  requires java.net.http;
  requires java.sql;
  requires java.xml;
  requires jdk.management;
  requires micrometer.core;
  requires org.objectweb.asm;
  requires org.slf4j;

  // An application may exclude these, or has them only if it uses them.
  requires static com.hazelcast.core;
  requires static io.opentelemetry.api;
  requires static io.opentelemetry.context;
  requires static io.vertx.clustermanager.hazelcast;
  requires static io.vertx.launcher.application;
  requires static io.vertx.metrics.micrometer;
  requires static io.vertx.sql.client;
  requires static io.vertx.tracing.opentelemetry;
  requires static micrometer.registry.prometheus;

  exports dev.vertxmesh;
  exports dev.vertxmesh.arbiter;
  exports dev.vertxmesh.http;
  exports dev.vertxmesh.metrics;
  exports dev.vertxmesh.model;
  exports dev.vertxmesh.model.verdict;
  exports dev.vertxmesh.node;
  exports dev.vertxmesh.proc;
  exports dev.vertxmesh.protocol;
  exports dev.vertxmesh.registry;
  exports dev.vertxmesh.settings;
  exports dev.vertxmesh.store;
  exports dev.vertxmesh.subscription;
  exports dev.vertxmesh.testing;

  uses io.vertx.core.spi.VertxServiceProvider;

  provides io.vertx.core.spi.VerticleFactory with
      dev.vertxmesh.node.MeshVerticles;
  provides io.vertx.core.spi.VertxServiceProvider with
      dev.vertxmesh.node.LauncherHook;
}
