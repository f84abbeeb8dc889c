package shop;

import io.smallrye.mutiny.Uni;
import jakarta.ws.rs.GET;
import jakarta.ws.rs.Path;
import jakarta.ws.rs.PathParam;
import java.time.Duration;
import org.eclipse.microprofile.config.inject.ConfigProperty;

/** Answers with the version and the process id. */
@Path("/")
public class ShopResource {

  @ConfigProperty(name = "version", defaultValue = "1")
  String version;

  @GET
  public String identity() {
    return version + " " + ProcessHandle.current().pid();
  }

  @GET
  @Path("health")
  public String health() {
    return identity();
  }

  @GET
  @Path("slow/{millis}")
  public Uni<String> slow(@PathParam("millis") long millis) {
    return Uni.createFrom().item(identity()).onItem().delayIt().by(Duration.ofMillis(millis));
  }

  @GET
  @Path("throw")
  public String fail() {
    throw new IllegalStateException("thrown by a route");
  }
}
