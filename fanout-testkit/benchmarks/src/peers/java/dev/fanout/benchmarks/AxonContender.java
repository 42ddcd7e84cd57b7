// SPDX-License-Identifier: Apache-2.0
package dev.fanout.benchmarks;

import com.zaxxer.hikari.HikariDataSource;
import dev.fanout.benchmarks.Ways.Address;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.axonframework.common.jdbc.ConnectionProvider;
import org.axonframework.common.transaction.TransactionManager;
import org.axonframework.eventhandling.DomainEventMessage;
import org.axonframework.eventhandling.EventMessage;
import org.axonframework.eventhandling.EventMessageHandler;
import org.axonframework.eventhandling.GenericDomainEventMessage;
import org.axonframework.eventhandling.SimpleEventHandlerInvoker;
import org.axonframework.eventhandling.pooled.PooledStreamingEventProcessor;
import org.axonframework.eventhandling.tokenstore.jdbc.JdbcTokenStore;
import org.axonframework.eventhandling.tokenstore.jdbc.PostgresTokenTableFactory;
import org.axonframework.eventsourcing.eventstore.EmbeddedEventStore;
import org.axonframework.eventsourcing.eventstore.jdbc.JdbcEventStorageEngine;
import org.axonframework.eventsourcing.eventstore.jdbc.PostgresEventTableFactory;
import org.axonframework.messaging.StreamableMessageSource;
import org.axonframework.messaging.unitofwork.CurrentUnitOfWork;
import org.axonframework.messaging.unitofwork.DefaultUnitOfWork;
import org.axonframework.messaging.unitofwork.UnitOfWork;
import org.axonframework.serialization.Serializer;
import org.axonframework.serialization.json.JacksonSerializer;
import org.axonframework.spring.jdbc.SpringDataSourceConnectionProvider;
import org.axonframework.spring.messaging.unitofwork.SpringTransactionManager;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;

/**
 * Measures Axon Framework's embedded event store on JDBC with a pooled streaming event processor per consumer.
 *
 * <p>The event and token tables are Axon's own for PostgreSQL. Jackson serializes, and Spring manages transactions. An
 * append is one unit of work that updates the application's row and publishes a domain event; it loads no aggregate.
 * The store fetches up to 1,000 events after every local commit and every 20 ms. The processor has one segment, as
 * fanout has one partition, and commits its token after each batch of up to 1,000 events.
 *
 * <p>The processor's coordinator waits 500 ms whenever it finds no event in this store. Axon has no setting for that
 * delay, and it determines the latency.
 */
final class AxonContender implements Contender {

    private static final int BATCH_SIZE = 1_000;
    private static final int FETCH_DELAY_MILLIS = 20;

    @Override
    public String key() {
        return "axon";
    }

    @Override
    public Way on(Address address, int consumers) {
        return new AxonWay(address, consumers);
    }

    private static final class AxonWay implements Way {

        private final int consumers;
        private final HikariDataSource pool;
        private final ConnectionProvider connections;
        private final TransactionManager transactions;
        private final EmbeddedEventStore events;
        private final JdbcTokenStore tokens;

        AxonWay(Address address, int consumers) {
            this.consumers = consumers;
            this.pool = Connections.pool(address, consumers);
            this.connections = new SpringDataSourceConnectionProvider(pool);
            this.transactions = new SpringTransactionManager(new DataSourceTransactionManager(pool));
            Serializer serializer = JacksonSerializer.defaultSerializer();
            JdbcEventStorageEngine storage = JdbcEventStorageEngine.builder()
                    .connectionProvider(connections)
                    .transactionManager(transactions)
                    .eventSerializer(serializer)
                    .snapshotSerializer(serializer)
                    .batchSize(BATCH_SIZE)
                    .build();
            this.events = EmbeddedEventStore.builder()
                    .storageEngine(storage)
                    .fetchDelay(FETCH_DELAY_MILLIS)
                    .timeUnit(TimeUnit.MILLISECONDS)
                    .build();
            this.tokens = JdbcTokenStore.builder()
                    .connectionProvider(connections)
                    .serializer(serializer)
                    .build();
            ApplicationTable.create(pool);
            storage.createSchema(PostgresEventTableFactory.INSTANCE);
            tokens.createSchema(PostgresTokenTableFactory.INSTANCE);
        }

        @Override
        public Appender appender() {
            return new Appender() {
                @Override
                public long append(String entity, String payload) {
                    return inUnitOfWork(() -> publish(entity, payload));
                }

                @Override
                public void close() {
                    // Each transaction returns its connection to the pool.
                }
            };
        }

        @Override
        public void fill(long count) {
            for (long left = count; left > 0; left -= Payloads.ENTITIES) {
                long entities = Math.min(left, Payloads.ENTITIES);
                inUnitOfWork(() -> {
                    for (int entity = 0; entity < entities; entity++) {
                        publish(Payloads.entity(entity), Payloads.document());
                    }
                    return entities;
                });
            }
        }

        @Override
        public Delivery deliver(Handler handler) {
            return ConsumerGroup.start(consumers, handler, (consumer, to) -> new AxonDelivery(this, consumer, to));
        }

        @Override
        public void close() {
            events.shutDown();
            pool.close();
        }

        /** Returns the entity's version, which starts at 1. Axon's sequence numbers start at 0. */
        private long publish(String entity, String payload) throws SQLException {
            try (Connection connection = connections.getConnection()) {
                long version = ApplicationTable.update(connection, entity);
                events.publish(new GenericDomainEventMessage<>(ENTITY_TYPE, entity, version - 1, payload));
                return version;
            }
        }

        private long inUnitOfWork(Callable<Long> work) {
            UnitOfWork<?> unit = DefaultUnitOfWork.startAndGet(null);
            unit.attachTransaction(transactions);
            // getPayload throws if the work has failed.
            return unit.executeWithResult(work).getPayload();
        }
    }

    private static final class AxonDelivery implements ConsumerGroup.Member {

        private final ScheduledExecutorService coordinator = Executors.newSingleThreadScheduledExecutor();
        private final ScheduledExecutorService worker = Executors.newSingleThreadScheduledExecutor();
        private final AtomicLong acknowledged = new AtomicLong();
        private final PooledStreamingEventProcessor processor;

        AxonDelivery(AxonWay way, int consumer, Way.Handler handler) {
            EventMessageHandler listener = event -> {
                handle(event, handler);
                return true;
            };
            this.processor = PooledStreamingEventProcessor.builder()
                    .name("counter" + consumer)
                    .eventHandlerInvoker(SimpleEventHandlerInvoker.builder()
                            .eventHandlers(listener)
                            .build())
                    .messageSource(way.events)
                    .tokenStore(way.tokens)
                    .transactionManager(way.transactions)
                    .coordinatorExecutor(coordinator)
                    .workerExecutor(worker)
                    .initialSegmentCount(1)
                    .initialToken(StreamableMessageSource::createTailToken)
                    .batchSize(BATCH_SIZE)
                    .build();
        }

        @Override
        public void start() {
            processor.start();
        }

        private void handle(EventMessage<?> message, Way.Handler handler) {
            DomainEventMessage<?> event = (DomainEventMessage<?>) message;
            handler.handle(event.getAggregateIdentifier(), event.getSequenceNumber() + 1);
            CurrentUnitOfWork.get().afterCommit(unit -> acknowledged.incrementAndGet());
        }

        @Override
        public long acknowledged() {
            return acknowledged.get();
        }

        @Override
        public boolean ready() {
            return !processor.processingStatus().isEmpty();
        }

        @Override
        public void close() {
            processor.shutDown();
            coordinator.shutdownNow();
            worker.shutdownNow();
        }
    }
}
