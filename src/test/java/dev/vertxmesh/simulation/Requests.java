package dev.vertxmesh.simulation;

import dev.vertxmesh.protocol.Action;
import dev.vertxmesh.protocol.Addresses;
import dev.vertxmesh.protocol.AgentMessages.GetStates;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.simulation.Network.Request;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;

/** Records the requests that arrive, and answers some of them in place of their endpoints. */
final class Requests {
  private final List<Request> received = new ArrayList<>();
  private final List<Rule> rules = new ArrayList<>();

  private record Rule(Predicate<Request> applies, Function<Request, Future<?>> answer) {}

  Requests(Network network) {
    network.onReceived = this::receive;
  }

  private Future<?> receive(Request request) {
    received.add(request);
    return rules.stream()
        .filter(rule -> rule.applies().test(request))
        .findFirst()
        .<Future<?>>map(rule -> rule.answer().apply(request))
        .orElseGet(request::handle);
  }

  static Predicate<Request> to(String address) {
    return request -> request.address().equals(address);
  }

  static Predicate<Request> to(Proc proc) {
    return to(Addresses.proc(proc.id));
  }

  static Predicate<Request> to(Host host) {
    return to(Addresses.host(host.machine.name));
  }

  static Predicate<Request> withAction(Action action) {
    return request -> request.action() == action;
  }

  static Predicate<Request> pollsOf(String mesh) {
    return request -> request.body() instanceof GetStates poll && poll.mesh().equals(mesh);
  }

  /** The bodies of that type among the requests that have arrived. */
  <T> List<T> received(Predicate<Request> which, Class<T> type) {
    return received.stream()
        .filter(which)
        .map(Request::body)
        .filter(type::isInstance)
        .map(type::cast)
        .toList();
  }

  /** Answers these requests from now on, and returns what ends that. The latest rule applies. */
  Runnable answer(Predicate<Request> which, Function<Request, Future<?>> answer) {
    Rule rule = new Rule(which, answer);
    rules.add(0, rule);
    return () -> rules.remove(rule);
  }

  /** Neither handles nor answers these requests. */
  Runnable drop(Predicate<Request> which) {
    return answer(which, request -> Promise.promise().future());
  }

  /** Acknowledges these requests, and does nothing. */
  Runnable ignore(Predicate<Request> which) {
    return answer(which, request -> Future.succeededFuture());
  }

  Runnable refuse(Predicate<Request> which, ErrorCode code, String reason) {
    return answer(which, request -> Future.failedFuture(code.because(reason)));
  }
}
