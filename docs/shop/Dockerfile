# Build the jar, and then run this in the root of the checkout:
#   docker build -t shop:1 -f docs/shop/Dockerfile .
FROM eclipse-temurin:17-jre

COPY docs/shop/target/shop.jar /opt/shop/

USER 10001
ENTRYPOINT ["java", "-XX:MaxRAMPercentage=60", "-jar", "/opt/shop/shop.jar"]
