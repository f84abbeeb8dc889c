<!-- What launched JVMs log, to stdout, which their host keeps in a file. -->
<configuration>
  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>
  <appender name="stdout" class="ch.qos.logback.core.ConsoleAppender">
    <encoder class="dev.vertxmesh.logging.LineEncoder"/>
  </appender>
  <include resource="dev/vertxmesh/logging/levels.xml"/>
  <root level="INFO">
    <appender-ref ref="stdout"/>
  </root>
</configuration>
