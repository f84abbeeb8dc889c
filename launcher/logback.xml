<!--
  The logging of the mesh command. It all goes to stderr, because stdout is reserved for results.
  A running host applies changes to this file within ten seconds.
-->
<configuration scan="true" scanPeriod="10 seconds">
  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>
  <appender name="stderr" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder class="dev.vertxmesh.logging.LineEncoder">
      <stackDepth>short</stackDepth>
    </encoder>
  </appender>
  <include resource="dev/vertxmesh/logging/levels.xml"/>
  <!-- The launcher sets the level: INFO on a host, and quieter for commands that print their own output. -->
  <logger name="dev.vertxmesh" level="${launcher.log.level:-INFO}"/>
  <logger name="io.vertx.core.eventbus.impl.MessageConsumerImpl" level="ERROR"/>
  <!-- The command itself says why a start failed. -->
  <logger name="io.vertx.core.impl.VertxImpl" level="OFF"/>
  <logger name="com.hazelcast.instance.AddressPicker" level="OFF"/>
  <!-- This logger warns about every shutdown that does not migrate data. -->
  <logger name="com.hazelcast.instance.impl.Node" level="ERROR"/>
  <root level="WARN">
    <appender-ref ref="stderr"/>
  </root>
</configuration>
