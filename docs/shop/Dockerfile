# Build the jar, and then run this in the root of the checkout:
#   docker build -t shop:1 -f docs/shop/Dockerfile .
FROM eclipse-temurin:17-jre

COPY cluster-config/kubernetes.xml /opt/shop/cluster.xml
# The pods find each other through the headless service of kubernetes.yaml.
RUN sed -i 's/>vertx-mesh\.default\.svc\.cluster\.local</>shop-cluster</' /opt/shop/cluster.xml
COPY docs/shop/target/shop.jar /opt/shop/

USER 10001
ENTRYPOINT ["java", "-XX:MaxRAMPercentage=60", "-Dsun.net.inetaddr.ttl=5", "-jar", "/opt/shop/shop.jar"]
