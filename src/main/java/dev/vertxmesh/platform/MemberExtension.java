package dev.vertxmesh.platform;

import com.hazelcast.cluster.Address;
import com.hazelcast.config.Config;
import com.hazelcast.config.ListenerConfig;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.instance.EndpointQualifier;
import com.hazelcast.instance.impl.DefaultNodeContext;
import com.hazelcast.instance.impl.DefaultNodeExtension;
import com.hazelcast.instance.impl.HazelcastInstanceFactory;
import com.hazelcast.instance.impl.Node;
import com.hazelcast.instance.impl.NodeExtension;
import com.hazelcast.internal.cluster.Joiner;
import com.hazelcast.internal.cluster.impl.DiscoveryJoiner;
import com.hazelcast.internal.cluster.impl.TcpIpJoiner;
import com.hazelcast.internal.networking.ChannelInitializer;
import com.hazelcast.internal.networking.HandlerStatus;
import com.hazelcast.internal.networking.InboundHandler;
import com.hazelcast.internal.networking.OutboundHandler;
import com.hazelcast.internal.server.ServerConnection;
import com.hazelcast.internal.server.ServerContext;
import com.hazelcast.internal.server.tcp.PacketDecoder;
import com.hazelcast.nio.MemberSocketInterceptor;
import com.hazelcast.spi.impl.executionservice.ExecutionService;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult.Status;
import javax.net.ssl.SSLException;

/** Adds socket interception and TLS to a member, which Hazelcast's open-source edition lacks. */
public final class MemberExtension extends DefaultNodeExtension {

  /** The name of the executor on which the {@link Admission} runs. */
  public static final String IO_EXECUTOR = ExecutionService.IO_EXECUTOR;

  /** Accepts or refuses each connection before Hazelcast reads or writes anything. */
  public interface Admission extends MemberSocketInterceptor {
    /** The engine that encrypts an accepted connection; empty if the member uses no TLS. */
    Optional<SSLEngine> takeEngine(Socket socket) throws SSLException;
  }

  private final Admission admission;
  private final Introductions introductions;

  private MemberExtension(Node node, Admission admission, MemberHints hints) {
    super(node);
    this.admission = admission;
    this.introductions = new Introductions(node, hints.directory());
  }

  /**
   * Starts a member, and blocks until it has joined.
   *
   * @param joiner the joiner type of the cluster, for a member that is given the addresses to join
   * @param onListening receives the member's address before it joins
   */
  public static HazelcastInstance start(
      Config config,
      Function<HazelcastInstance, Admission> admission,
      Optional<String> joiner,
      MemberHints hints,
      Consumer<InetSocketAddress> onListening) {
    Introductions.announce(config, hints.directory());
    return HazelcastInstanceFactory.newHazelcastInstance(
        config,
        config.getInstanceName(),
        new DefaultNodeContext() {
          @Override
          public NodeExtension createNodeExtension(Node node) {
            return new MemberExtension(node, admission.apply(node.hazelcastInstance), hints);
          }

          @Override
          public Joiner createJoiner(Node node) {
            Address own = node.getThisAddress();
            onListening.accept(new InetSocketAddress(own.getHost(), own.getPort()));
            Joiner defaultJoiner = super.createJoiner(node);
            if (joiner.isEmpty() && !(defaultJoiner instanceof TcpIpJoiner)) {
              return defaultJoiner;
            }
            MemberSearch search =
                new MemberSearch(
                    node,
                    joiner.orElseGet(defaultJoiner::getType),
                    defaultJoiner instanceof DiscoveryJoiner discovery
                        ? Optional.of(discovery)
                        : Optional.empty(),
                    hints);
            config.addListenerConfig(new ListenerConfig(search));
            return search;
          }
        });
  }

  @Override
  public MemberSocketInterceptor getSocketInterceptor(EndpointQualifier endpoint) {
    return admission;
  }

  @Override
  public InboundHandler<?, ?>[] createInboundHandlers(
      EndpointQualifier endpoint, ServerConnection connection, ServerContext context) {
    return new InboundHandler<?, ?>[] {
      new PacketDecoder(connection, introductions.receiver(connection))
    };
  }

  @Override
  public Function<EndpointQualifier, ChannelInitializer> createChannelInitializerFn(
      ServerContext context) {
    Function<EndpointQualifier, ChannelInitializer> plain =
        super.createChannelInitializerFn(context);
    return endpoint ->
        channel -> {
          Optional<SSLEngine> tls = admission.takeEngine(channel.socket());
          tls.ifPresent(engine -> channel.inboundPipeline().addLast(new Decryption(engine)));
          plain.apply(endpoint).initChannel(channel);
          tls.ifPresent(engine -> channel.outboundPipeline().addLast(new Encryption(engine)));
        };
  }

  /**
   * Decrypts for Hazelcast's first inbound handler, which may consume less than a whole TLS record.
   */
  private static final class Decryption extends InboundHandler<ByteBuffer, ByteBuffer> {
    private final SSLEngine engine;
    private final ByteBuffer plain;

    Decryption(SSLEngine engine) {
      this.engine = engine;
      src = ByteBuffer.allocate(4 * engine.getSession().getPacketBufferSize());
      plain = ByteBuffer.allocate(engine.getSession().getApplicationBufferSize()).flip();
    }

    @Override
    public HandlerStatus onRead() throws IOException {
      src.flip();
      try {
        while (true) {
          int count = Math.min(plain.remaining(), dst.remaining());
          dst.put(plain.slice(plain.position(), count));
          plain.position(plain.position() + count);
          if (plain.hasRemaining()) {
            return HandlerStatus.DIRTY;
          }
          Status status = engine.unwrap(src, plain.clear()).getStatus();
          plain.flip();
          if (status == Status.BUFFER_UNDERFLOW) {
            return HandlerStatus.CLEAN;
          } else if (status != Status.OK) {
            throw new EOFException("the TLS session has ended: " + status);
          }
        }
      } finally {
        src.compact();
      }
    }
  }

  /** Encrypts the output of Hazelcast's last outbound handler. */
  private static final class Encryption extends OutboundHandler<ByteBuffer, ByteBuffer> {
    private final SSLEngine engine;

    Encryption(SSLEngine engine) {
      this.engine = engine;
      dst = ByteBuffer.allocate(8 * engine.getSession().getPacketBufferSize()).flip();
    }

    @Override
    public HandlerStatus onWrite() throws IOException {
      dst.compact();
      try {
        while (src.hasRemaining()) {
          Status status = engine.wrap(src, dst).getStatus();
          if (status == Status.BUFFER_OVERFLOW) {
            return HandlerStatus.DIRTY;
          } else if (status != Status.OK) {
            throw new EOFException("the TLS session has ended: " + status);
          }
        }
        return HandlerStatus.CLEAN;
      } finally {
        dst.flip();
      }
    }
  }
}
