# A cluster without the ports for clients of Kafka and RabbitMQ.
security: off
kafka: {enabled: false, outside: []}
amqp: {enabled: false}
