fanout.console:
  enabled: true
  writable: true
  show-payloads: true
  protected-by-gateway: true # no login in this demo; see server.address

# The shop has no authentication, so it accepts local connections only.
server.address: 127.0.0.1

shop.mail-server: http://127.0.0.1:8025
report.cron: 0 30 2 * * *

spring:
  application.name: shop
  mvc.problemdetails.enabled: true
  sql.init.mode: always
