package dev.vertxmesh.arbiter;

/**
 * Reports that an arbiter cannot work until a person acts, as with a wrong password, a missing
 * driver or a missing permission. Any other failure of an arbiter is an outage, and is waited for.
 */
public final class ArbiterConfigurationException extends RuntimeException {

  private static final long serialVersionUID = 1;

  /**
   * Creates the exception.
   *
   * @param message what is wrong and what to do; it is logged, so it must not contain a secret
   */
  public ArbiterConfigurationException(String message) {
    super(message);
  }
}
