package dev.vertxmesh.suites;

import java.io.IOException;
import java.io.InputStream;
import java.util.Optional;
import java.util.Properties;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestDescriptor;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.PostDiscoveryFilter;

/** Removes the tests in {@code exclusions.properties} from the test plan. */
public final class Exclusions implements PostDiscoveryFilter {

  private final Properties reasons = new Properties();

  public Exclusions() throws IOException {
    try (InputStream list = Exclusions.class.getResourceAsStream("exclusions.properties")) {
      reasons.load(list);
    }
  }

  @Override
  public FilterResult apply(TestDescriptor test) {
    return test.getSource()
        .filter(MethodSource.class::isInstance)
        .flatMap(source -> reason((MethodSource) source))
        .map(FilterResult::excluded)
        .orElseGet(() -> FilterResult.included("not in the list of exclusions"));
  }

  private Optional<String> reason(MethodSource test) {
    String suite = test.getClassName().substring(test.getClassName().lastIndexOf('.') + 1);
    return Optional.ofNullable(reasons.getProperty(suite + "." + test.getMethodName()))
        .filter(reason -> !reason.isBlank());
  }
}
