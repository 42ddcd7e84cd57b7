// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.simulation;

import dev.fanout.EntityRef;
import dev.fanout.ParkedEntity;
import dev.fanout.internal.store.Blocks;
import dev.fanout.internal.store.Claims;
import dev.fanout.internal.store.Claims.Claim;
import dev.fanout.internal.store.ItemRetries;
import dev.fanout.internal.store.Layout.Attachment;
import dev.fanout.internal.store.Parked;
import dev.fanout.internal.store.Queues;
import dev.fanout.internal.store.Storage;
import dev.fanout.testkit.internal.Parts;
import dev.fanout.testkit.internal.Parts.Call;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Checks that each poll of a retry schedule requeues exactly what is due. It counts the retries itself, and tells a
 * retryable failure by the cause that the simulated application gave. Requeues commit durably, so a crash undoes no count.
 */
final class RetryModel {
    static final List<Duration> SCHEDULE = List.of(Duration.ofSeconds(2), Duration.ofSeconds(4));

    private static final int ALL = 10_000;
    private static final Set<String> REJECTIONS = Set.of("poison", "simulated rejection");

    private final SimulationContext context;
    private final Map<List<?>, Integer> retries = new HashMap<>();
    private final Set<Claim> everDead = new HashSet<>();

    /**
     * A parked entity without a pending request, or a dead item.
     *
     * @param exact false if the store may have restarted the schedule between two polls
     */
    record Failure(List<?> key, String cause, Instant at, boolean exact) {
        /** Other causes are the engine's own, such as that of an erased event. */
        boolean isRetryable() {
            return cause.contains("java.lang.Illegal")
                    || cause.startsWith("java.net.ConnectException")
                    || cause.equals("simulated failure")
                    || cause.equals("its lease was over");
        }
    }

    RetryModel(SimulationContext context) {
        this.context = context;
    }

    /** Returns whether an item has been dead and is not yet acknowledged. */
    boolean hasUnresolvedItems() {
        return everDead.stream().anyMatch(item -> !context.queueChecker().isCompleted(item));
    }

    List<Failure> parked(Storage<?> store, Attachment child) {
        List<ParkedEntity> parked =
                store.parked().search(child, Parked.Selection.ALL, Parked.Position.START, ALL, true).stream()
                        .map(Map.Entry::getValue)
                        .toList();
        if (parked.isEmpty()) {
            return List.of();
        }
        Set<EntityRef> requested =
                requests(store, child).map(Parked.Request::entity).collect(Collectors.toSet());
        boolean exact = !Child.named(child.declared()).latestOnly();
        return parked.stream()
                .filter(entity -> !requested.contains(entity.entity()))
                .map(entity -> new Failure(
                        List.of(child.no(), entity.entity(), entity.version(), entity.parkedAt()),
                        entity.cause(),
                        entity.lastTriedAt(),
                        exact))
                .toList();
    }

    List<Failure> dead(Storage<?> store) {
        List<Claims.Dead> dead =
                store.claims().dead(context.queueChecker().instances().keySet(), ALL);
        dead.forEach(item -> everDead.add(item.claim()));
        return dead.stream()
                .map(item -> new Failure(
                        List.of(item.claim().instanceNo(), item.claim().no()), item.cause(), item.diedAt(), true))
                .toList();
    }

    List<Failure> parkedForInstances(Storage<?> store) {
        return context.queueChecker().instances().values().stream()
                .flatMap(instance ->
                        store.blocks().parked(Child.QUEUE.name(), instance.tenant(), instance.id(), ALL).stream()
                                .map(entity -> new Failure(
                                        List.of(instance.id(), entity.entity()),
                                        entity.cause(),
                                        entity.lastTriedAt(),
                                        false)))
                .toList();
    }

    /** Wraps a store, so that the model sees its manual requeues and checks its scheduled retries. */
    <T> Storage<T> observe(Storage<T> store) {
        Storage<T> observed = Parts.intercept(store, Parked.class, call -> checkRetries(call, store));
        for (Class<?> part : List.of(Parked.class, Claims.class, Queues.class, Blocks.class, ItemRetries.class)) {
            observed = Parts.intercept(observed, part, call -> observeRequeues(call, store));
        }
        return observed;
    }

    /** A manual requeue resets the counts. */
    private Object observeRequeues(Call call, Storage<?> store) {
        Runnable after = switch (call.name()) {
            case "requeue" -> resetIfGone(() -> dead(store));
            case "unpark", "unparkUntil" -> resetIfGone(() -> parkedForInstances(store));
            case "request", "requestSelected" -> resetIfRequeued(store, call.argument(0));
            default -> () -> {};
        };
        Object result = call.proceed();
        after.run();
        // An item that waits in its place uses up the schedule's intervals too.
        if (call.name().equals("countTransientFailure") && (int) result > 0) {
            Claim claim = call.argument(0);
            retries.merge(List.of(claim.instanceNo(), claim.no()), 1, Integer::sum);
        }
        return result instanceof Blocks blocks
                ? Parts.proxy(Blocks.class, blocks, inner -> observeRequeues(inner, store))
                : result;
    }

    private Runnable resetIfGone(Supplier<List<Failure>> failures) {
        Set<Failure> gone = new HashSet<>(failures.get());
        return () -> {
            failures.get().forEach(gone::remove);
            gone.forEach(failure -> retries.remove(failure.key()));
        };
    }

    private Runnable resetIfRequeued(Storage<?> store, Attachment child) {
        List<Parked.Request> before = requests(store, child).toList();
        return () -> requests(store, child)
                .filter(request -> request.wish() == Parked.Action.REQUEUE && !before.contains(request))
                .forEach(request -> retries.keySet()
                        .removeIf(key -> key.subList(0, 2).equals(List.of(child.no(), request.entity()))));
    }

    private Stream<Parked.Request> requests(Storage<?> store, Attachment child) {
        return IntStream.range(0, context.model().logModel.partitionsOf(child.stream()))
                .boxed()
                .flatMap(partition -> store.parked().requests(child, partition, ALL).stream());
    }

    private Object checkRetries(Call call, Storage<?> store) {
        return switch (call.name()) {
            case "retryParked" -> checked(call, () -> parked(store, call.argument(0)), SCHEDULE, Failure::isRetryable);
            case "retryTransient" -> {
                List<Duration> schedule = call.argument(1);
                yield checked(
                        call,
                        () -> parked(store, call.argument(0)),
                        schedule,
                        failure -> failure.isRetryable() && retries.getOrDefault(failure.key(), 0) < schedule.size());
            }
            case "retryDead" -> checked(call, () -> dead(store), SCHEDULE, Failure::isRetryable);
            case "takeDueInstanceEntities" ->
                checked(call, () -> parkedForInstances(store), SCHEDULE, Failure::isRetryable);
            case "takeWaitingInstanceEntities" ->
                call.<Boolean>argument(3)
                        ? checked(call, () -> parkedForInstances(store), call.argument(1), failure -> false)
                        : call.proceed();
            default -> call.proceed();
        };
    }

    /** Runs a call that returns what it has retried, as a count or a list. */
    private Object checked(
            Call call, Supplier<List<Failure>> failures, List<Duration> schedule, Predicate<Failure> mustBeRetried) {
        List<Failure> before = failures.get();
        Object retried = call.proceed();
        boolean none = retried instanceof List<?> list ? list.isEmpty() : (int) retried == 0;
        check(before, none ? before : failures.get(), schedule, mustBeRetried);
        return retried;
    }

    private void check(
            List<Failure> before, List<Failure> after, List<Duration> schedule, Predicate<Failure> mustBeRetried) {
        for (Failure failure : before) {
            Duration waited = Duration.between(failure.at(), context.clock().instant());
            Duration interval = schedule.get(Math.min(retries.getOrDefault(failure.key(), 0), schedule.size() - 1));
            if (!after.contains(failure)) {
                retries.merge(failure.key(), 1, Integer::sum);
                if (REJECTIONS.contains(failure.cause())
                        || waited.compareTo(failure.exact() ? interval : schedule.get(0)) < 0) {
                    context.violated(Invariant.RETRIES, failure + " was retried after " + waited);
                }
            } else if (mustBeRetried.test(failure) && waited.compareTo(interval) >= 0) {
                context.violated(Invariant.RETRIES, failure + " was not retried after " + waited);
            }
        }
    }
}
