// SPDX-License-Identifier: Apache-2.0
/**
 * The public API of fanout, a transactional outbox for PostgreSQL. An application appends an event in its own
 * transaction, and fanout delivers the event after the commit.
 *
 * <pre>{@code
 * Projection print = event -> {
 *     System.out.println(event.type() + " " + event.entity().id());
 *     return Outcome.applied();
 * };
 * try (Fanout<Connection> fanout = Fanout.builder(PostgresStore.of(dataSource))
 *         .stream("orders", s -> s.entities("order"))
 *         .child("printer", c -> c.of("orders").projection(print))
 *         .build()) {
 *     fanout.start();
 *     Append placed = Append.to("order", "42").event("order.placed", Map.of("item", "teapot"));
 *     Appended appended = fanout.inTransaction(tx -> fanout.append(tx, placed));
 *     fanout.awaitApplied("printer", appended, Duration.ofSeconds(30));
 * }
 * }</pre>
 *
 * <h2>What a first service needs</h2>
 *
 * <ul>
 *   <li>{@link dev.fanout.Fanout} is the engine, and {@link dev.fanout.FanoutBuilder} builds it.
 *   <li>{@link dev.fanout.StreamSpec} declares a stream, which is a log of events.
 *   <li>{@link dev.fanout.ChildSpec} declares a child, which is a named reader of a stream.
 *   <li>{@link dev.fanout.EventType} declares the name and the class of an event.
 *   <li>{@link dev.fanout.Append} describes the events to append to one entity.
 *   <li>{@link dev.fanout.Projection} receives each {@link dev.fanout.Event} at least once, and returns an
 *       {@link dev.fanout.Outcome}.
 *   <li>{@link dev.fanout.TransactionalProjection} writes to the same database, exactly once.
 * </ul>
 *
 * <h2>The other types, by task</h2>
 *
 * <dl>
 *   <dt>Configure the engine
 *   <dd>{@link dev.fanout.Settings}, {@link dev.fanout.LagLimits}, {@link dev.fanout.WakeMode},
 *       {@link dev.fanout.Codec}
 *   <dt>Identify and read entities
 *   <dd>{@link dev.fanout.EntityRef}, {@link dev.fanout.Entity}, {@link dev.fanout.Payload},
 *       {@link dev.fanout.HistoryPage}, {@link dev.fanout.HistoryPolicy}, {@link dev.fanout.Upcaster}
 *   <dt>Read your own writes
 *   <dd>{@link dev.fanout.Appended}, {@link dev.fanout.Applied}, {@link dev.fanout.Reads}
 *   <dt>Filter and control children
 *   <dd>{@link dev.fanout.Children}, {@link dev.fanout.Filter},
 *       {@link dev.fanout.Rate}, {@link dev.fanout.RateLimits}, {@link dev.fanout.Repartition}
 *   <dt>Handle failed deliveries
 *   <dd>{@link dev.fanout.ParkedEntity}, {@link dev.fanout.FailureKind}, {@link dev.fanout.OutageException},
 *       {@link dev.fanout.HandlerTimeoutException}
 *   <dt>Run jobs from a queue
 *   <dd>{@link dev.fanout.Queue}, {@link dev.fanout.InstanceSpec}, {@link dev.fanout.ConsumerSpec},
 *       {@link dev.fanout.Consumer}, {@link dev.fanout.ParkedEntities}
 *   <dt>Notify every process
 *   <dd>{@link dev.fanout.Subscriber}, {@link dev.fanout.Subscription}
 *   <dt>Publish through an asynchronous client
 *   <dd>{@link dev.fanout.AsyncSink}
 *   <dt>Rebuild a store
 *   <dd>{@link dev.fanout.Rebuilds}, {@link dev.fanout.Rebuild}, {@link dev.fanout.Generations},
 *       {@link dev.fanout.Baseline}, {@link dev.fanout.Progress}, {@link dev.fanout.ProgressBar}
 *   <dt>Check a store's content
 *   <dd>{@link dev.fanout.Audit}, {@link dev.fanout.Audits}, {@link dev.fanout.AuditSource},
 *       {@link dev.fanout.AuditedStore}, {@link dev.fanout.Inventory}, {@link dev.fanout.Verified},
 *       {@link dev.fanout.Inspectable}
 *   <dt>Monitor
 *   <dd>{@link dev.fanout.Status}, {@link dev.fanout.Inspector}, {@link dev.fanout.FanoutListener}
 *   <dt>Set a context around calls
 *   <dd>{@link dev.fanout.DeliveryContext}, {@link dev.fanout.FanoutInterceptor}
 *   <dt>Catch errors
 *   <dd>{@link dev.fanout.FanoutException}, {@link dev.fanout.AppendRefusedException},
 *       {@link dev.fanout.VersionConflictException}, {@link dev.fanout.CodecException},
 *       {@link dev.fanout.StartRefusedException}, {@link dev.fanout.StoreUnavailableException},
 *       {@link dev.fanout.ClosedException}, {@link dev.fanout.UnknownChildException},
 *       {@link dev.fanout.DeletionRefusedException}, {@link dev.fanout.HistoryNeededException},
 *       {@link dev.fanout.RecordsRemovedException}
 * </dl>
 *
 * @serial exclude
 */
@NullMarked
package dev.fanout;

import org.jspecify.annotations.NullMarked;
