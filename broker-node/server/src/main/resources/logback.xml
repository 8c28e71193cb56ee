<?xml version="1.0" encoding="UTF-8"?>
<!-- Lines on stderr, so that stdout stays for answers. MILLRACE_LOG_FORMAT=json: one JSON object a line. MILLRACE_LOG_LEVEL: of our own
     loggers. -->
<configuration>
  <import class="ch.qos.logback.classic.encoder.PatternLayoutEncoder"/>
  <import class="ch.qos.logback.classic.encoder.JsonEncoder"/>
  <import class="ch.qos.logback.core.ConsoleAppender"/>
  <statusListener class="ch.qos.logback.core.status.NopStatusListener"/>
  <!-- Names the appender that MILLRACE_LOG_FORMAT chooses; the other is never built. -->
  <variable name="format" value="${MILLRACE_LOG_FORMAT:-text}"/>

  <appender name="text" class="ConsoleAppender">
    <target>System.err</target>
    <encoder class="PatternLayoutEncoder">
      <!-- A message is one line without control characters, whatever a client has called itself. -->
      <pattern>%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX, UTC} %-5level [%thread] %logger{1} - %replace(%msg){'[\p{Cntrl}\u0080-\u009f\u2028-\u202e\u2066-\u2069]+', ' '}%n%replace(%ex{full}){'[\p{Cntrl}\u0080-\u009f\u2028-\u202e\u2066-\u2069&amp;&amp;[^\n\t]]', ' '}</pattern>
    </encoder>
  </appender>

  <appender name="json" class="ConsoleAppender">
    <target>System.err</target>
    <encoder class="JsonEncoder">
      <withSequenceNumber>false</withSequenceNumber>
      <withNanoseconds>false</withNanoseconds>
      <withContext>false</withContext>
      <withMessage>false</withMessage>
      <withArguments>false</withArguments>
      <withFormattedMessage>true</withFormattedMessage>
    </encoder>
  </appender>

  <!-- Limits the messages of libraries. Ratis and gRPC repeat theirs for as long as a broker is away. -->
  <appender name="digest" class="io.millrace.broker.ops.RaftLogDigest">
    <appender-ref ref="${format}"/>
  </appender>

  <logger name="io.millrace" level="${MILLRACE_LOG_LEVEL:-INFO}"/>
  <!-- Logins, refusals and changes of a broker with logins: one JSON object a line. -->
  <logger name="millrace.audit" level="INFO"/>
  <logger name="org.apache.ratis" level="WARN"/>
  <!-- Nobody reads its beans, and where one cannot be registered nothing is lost but an ERROR with a stack trace. -->
  <logger name="org.apache.ratis.util.JmxRegister" level="OFF"/>
  <!-- A link reports each problem with its source once. Kafka's client would log every attempt to connect. -->
  <logger name="org.apache.kafka" level="OFF"/>
  <!-- The JSON Schema validator logs errors in a client's input, which the client already receives. -->
  <logger name="com.networknt" level="OFF"/>
  <logger name="io.grpc" level="WARN"/>
  <logger name="io.netty" level="WARN"/>
  <!-- A client that dies with answers on the way is no news: a stack trace each at WARN. -->
  <logger name="io.grpc.netty.NettyServerHandler" level="ERROR"/>

  <root level="WARN">
    <appender-ref ref="digest"/>
  </root>
</configuration>
