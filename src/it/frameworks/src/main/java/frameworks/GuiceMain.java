package frameworks;

import com.google.inject.AbstractModule;
import com.google.inject.Guice;
import com.google.inject.Injector;
import com.google.inject.Provides;
import com.google.inject.Singleton;
import java.io.IOException;
import ledger.Application;
import ledger.Counter;
import ledger.Ledger;
import ledger.PlainVertx;

/** Guice creates the verticles. */
public final class GuiceMain extends AbstractModule {

  public static void main(String[] arguments) throws IOException {
    Injector injector = Guice.createInjector(new GuiceMain());
    new Application(PlainVertx.join(), injector.getInstance(Ledger.class))
        .run(injector.getProvider(Counter.class)::get);
  }

  @Override
  protected void configure() {
    bind(Ledger.class).in(Singleton.class);
  }

  @Provides
  Counter counter(Ledger ledger) {
    return new Counter(ledger);
  }
}
