package dev.vertxmesh.model.verdict;

import static dev.vertxmesh.model.verdict.SyntheticShop.GOOD;

import dev.vertxmesh.model.verdict.SyntheticShop.Application;
import dev.vertxmesh.model.verdict.SyntheticShop.Replica;
import dev.vertxmesh.model.verdict.SyntheticShop.Response;
import java.util.HashMap;
import java.util.Map;

/** Healthy applications whose replicas are not interchangeable, or whose clients differ. */
final class Applications {

  private Applications() {}

  /** One client in {@code every} always gets that response. */
  static Application oddClients(int every, Response response) {
    return request -> request.client() % every == 0 ? response : GOOD.answer(request);
  }

  /** Each replica loads an item when it is first requested. */
  static Application lazyCache(int items, double missMillis) {
    return request -> {
      int item = request.random().nextInt(items);
      boolean hit = request.replica().cache.get(item);
      request.replica().cache.set(item);
      return hit ? GOOD.answer(request) : new Response(200, missMillis);
    };
  }

  /** Only the replica at which a client has last logged in knows its session. */
  static Application sessions() {
    Map<Integer, Replica> sessions = new HashMap<>();
    return request -> {
      if (request.route() == SyntheticShop.LOGIN) {
        sessions.put(request.client(), request.replica());
      }
      Replica known = sessions.computeIfAbsent(request.client(), first -> request.replica());
      return known.equals(request.replica()) ? GOOD.answer(request) : new Response(401, 1);
    };
  }

  /** Route 0 answers when there is news, and after 25 s at the latest. */
  static Application longPolls(double newsEveryMillis) {
    return request ->
        request.route() == 0
            ? new Response(
                200, Math.min(25_000, newsEveryMillis * request.random().nextExponential()))
            : GOOD.answer(request);
  }

  static Application without(int route) {
    return request ->
        request.route() == route ? new Response(Response.UNKNOWN_PATH, 1) : GOOD.answer(request);
  }
}
