import { randomUUID } from "node:crypto";
import EventBus from "@vertx/eventbus-bridge-client.js";

const [url, mesh] = process.argv.slice(2);
const address = `subscriber.${randomUUID()}`;
const bus = new EventBus(url);

function print(notice) {
  for (const { ranks, event } of notice.failures) {
    console.log(`${mesh}[${ranks}] ${event.kind}: ${event.cause.message}`);
  }
}

function fail(reason) {
  console.error(reason);
  process.exit(1);
}

bus.onopen = () =>
  bus.registerHandler(address, (error, notice) => {
    notice.reply({});
    print(notice.body);
  });

// The bridge sends "registered" once the whole cluster can reach the address.
bus.onevent = () => {
  bus.send(`mesh.controller.${mesh}`, { mesh, address }, { action: "subscribe" }, (error, reply) => {
    if (error) fail(error.message);
    console.log(`subscribed to ${mesh}`);
    reply.body.notices.forEach(print);
  });
  return true;
};

bus.onclose = () => fail(`no connection to ${url}`);
