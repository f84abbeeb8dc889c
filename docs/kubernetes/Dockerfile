# The mesh command, its jar and its cluster configurations, on a Java that runs hosts and procs.
# From the root of the project, after `mvn -DskipTests package`:
#   docker build -t vertx-mesh:0.11.0 -f docs/kubernetes/Dockerfile .
FROM eclipse-temurin:17-jre

# A host starts processes: somebody must take note of the end of those that lose their parent.
RUN apt-get update && apt-get install -y --no-install-recommends tini && rm -rf /var/lib/apt/lists/*

RUN useradd --uid 10001 --create-home mesh
COPY launcher /opt/vertx-mesh/launcher
COPY src/dist/mesh-service /opt/vertx-mesh/launcher/
COPY cluster-config /opt/vertx-mesh/cluster-config
# Hosts look for their service in their own namespace, whatever that and the domain of the cluster are called.
RUN sed -i 's/>vertx-mesh\.default\.svc\.cluster\.local</>vertx-mesh</' /opt/vertx-mesh/cluster-config/kubernetes.xml
COPY target/vertx-mesh.jar /opt/vertx-mesh/target/
COPY target/lib /opt/vertx-mesh/target/lib

USER 10001
ENTRYPOINT ["tini", "--", "/opt/vertx-mesh/launcher/mesh"]
CMD ["up"]
