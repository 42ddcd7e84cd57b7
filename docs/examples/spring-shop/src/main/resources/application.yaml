fanout.console:
  enabled: true
  writable: true
  show-payloads: true
  protected-by-gateway: true # no login in this demo; see server.address

# The shop has no authentication, so it accepts local connections only.
server.address: 127.0.0.1

shop:
  index-directory: order-index
  reminder-delay: 24h
  payment-period: 72h

spring:
  application.name: shop
  jpa.open-in-view: false
  sql.init.mode: always

management.endpoints.web.exposure.include: health,fanout

# Lucene recommends the incubating Vector API, which this small text index does not need.
logging.level.org.apache.lucene.internal.vectorization: error
