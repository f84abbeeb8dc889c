services:
  hello:
    jar: target/hello.jar
    replicas: 2
    health: /health
