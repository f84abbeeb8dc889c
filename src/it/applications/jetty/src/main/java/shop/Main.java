package shop;

import javax.net.ssl.SSLContext;
import org.eclipse.jetty.ee10.servlet.ServletContextHandler;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.ProxyConnectionFactory;
import org.eclipse.jetty.server.SecureRequestCustomizer;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.util.ssl.SslContextFactory;

/** Serves on {@code server.port}, with TLS if the JVM has a key store. */
public final class Main {

  private Main() {}

  public static void main(String[] arguments) throws Exception {
    SslContextFactory.Server tls = null;
    HttpConnectionFactory http = new HttpConnectionFactory();
    if (System.getProperty("javax.net.ssl.keyStore") != null) {
      tls = new SslContextFactory.Server();
      tls.setSslContext(SSLContext.getDefault());
      http.getHttpConfiguration().addCustomizer(new SecureRequestCustomizer(false));
    }
    Server server = new Server();
    ServerConnector connector = new ServerConnector(server, tls, http);
    if (Boolean.getBoolean("proxy.protocol")) {
      connector.addFirstConnectionFactory(new ProxyConnectionFactory());
    }
    connector.setPort(Integer.getInteger("server.port"));
    server.addConnector(connector);
    ServletContextHandler context = new ServletContextHandler();
    context.addServlet(ShopServlet.class, "/*").setAsyncSupported(true);
    server.setHandler(context);
    server.setStopAtShutdown(true);
    server.start();
  }
}
