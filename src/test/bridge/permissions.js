// Prints the bridge's answer to each kind of request, and then the published events of the mesh.
import EventBus from "@vertx/eventbus-bridge-client.js";

const [url, mesh] = process.argv.slice(2);
const controller = `mesh.controller.${mesh}`;
const subscriber = { mesh, address: "subscriber.test" };
const bus = new EventBus(url);

const send = (address, body, headers) => (done) =>
  bus.send(address, body, headers, (error) => done(error?.message ?? "accepted"));

const requests = {
  unsubscribe: send(controller, subscriber, { action: "unsubscribe" }),
  stop: send(controller, { mesh }, { action: "stop" }),
  "two actions": send(controller, subscriber, { Action: "stop", action: "subscribe" }),
  "no action": send(controller, subscriber, {}),
  "text body": send(controller, JSON.stringify(subscriber), { action: "subscribe" }),
  "other subscriber": send(controller, { mesh, address: "orders" }, { action: "subscribe" }),
  spawn: send("mesh.spawn", { mesh: "new", kind: "procs" }, { action: "spawn-mesh" }),
  "other address": send("orders", {}, {}),
  publish: () => bus.publish(controller, { mesh }, { action: "stop" }),
  "listen as controller": () => bus.registerHandler(controller, () => {}),
  "listen to events": () =>
    bus.registerHandler(`mesh.events.${mesh}`, (error, notice) =>
      notice.body.failures.forEach(({ event }) => console.log(`event: ${event.kind}`))),
};

bus.onopen = async () => {
  for (const [name, request] of Object.entries(requests)) {
    const answer = await new Promise((done) => {
      bus.onunhandled = (frame) => done(frame.event ?? frame.body);
      request(done);
    });
    console.log(`${name}: ${answer}`);
  }
};
