// A NestJS microservice and its client, with the defaults of the RabbitMQ transport.
//
//   node orders.js emit|send CLIENT_PORT SERVER_PORT
require('reflect-metadata');
const assert = require('node:assert/strict');
const { Controller, Module } = require('@nestjs/common');
const { NestFactory } = require('@nestjs/core');
const { ClientProxyFactory, EventPattern, MessagePattern, Transport } = require('@nestjs/microservices');
const { ReplaySubject, lastValueFrom, take, toArray } = require('rxjs');

const [mode, clientPort, serverPort] = process.argv.slice(2);
const orders = Array.from({ length: 100 }, (_, id) => ({ id }));
const events = new ReplaySubject();

class Orders {
  created(order) {
    events.next(order);
  }

  price(order) {
    return { id: order.id, price: order.id * 3 };
  }
}

class Shop {}

// Node has no syntax for decorators, so they are called as functions.
function decorate(method, decorator) {
  decorator(Orders.prototype, method, Object.getOwnPropertyDescriptor(Orders.prototype, method));
}
decorate('created', EventPattern('created'));
decorate('price', MessagePattern('price'));
Controller()(Orders);
Module({ controllers: [Orders] })(Shop);

function transport(port) {
  return { transport: Transport.RMQ, options: { urls: [`amqp://127.0.0.1:${port}`], queue: 'nest-orders' } };
}

const checks = {
  async emit(client) {
    for (const order of orders) {
      await lastValueFrom(client.emit('created', order));
    }
    assert.deepEqual(await lastValueFrom(events.pipe(take(orders.length), toArray())), orders);
  },

  async send(client) {
    const replies = await Promise.all(orders.map((order) => lastValueFrom(client.send('price', order))));
    assert.deepEqual(replies, orders.map(Orders.prototype.price));
  },
};

async function main() {
  const server = await NestFactory.createMicroservice(Shop, transport(serverPort));
  await server.listen();
  const client = ClientProxyFactory.create(transport(clientPort));
  await checks[mode](client);
  await client.close();
  await server.close();
  process.exitCode = 0;
}

// Node also exits when it waits for a promise that nothing can resolve.
process.exitCode = 1;
main().catch((error) => {
  console.error(error);
  process.exit(1);
});
