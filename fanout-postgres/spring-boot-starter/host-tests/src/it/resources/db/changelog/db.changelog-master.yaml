databaseChangeLog:
  - changeSet:
      id: 1
      author: shop
      changes:
        - sql: create table by_liquibase (id int)
