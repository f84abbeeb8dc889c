package ledger.service;

import io.vertx.codegen.annotations.ProxyGen;
import io.vertx.core.Future;

/** Takes orders by their ids. */
@ProxyGen
public interface TillService {

  /** Returns the id. */
  Future<String> book(String id);

  /** Fails with a {@code ServiceException} that has the code 409, and the id as a detail. */
  Future<String> refuse(String id);
}
