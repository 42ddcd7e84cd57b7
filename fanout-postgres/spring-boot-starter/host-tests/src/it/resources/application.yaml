fanout.streams.orders.entities: order
server.address: 127.0.0.1
server.port: 0
spring.jpa.open-in-view: false
