fanout.streams.orders.entities: order

shop:
  index-directory: order-index
  reminder-delay: 24h

spring:
  application.name: shop
  jpa.open-in-view: false
  sql.init.mode: always

management.endpoints.web.exposure.include: health,fanout
