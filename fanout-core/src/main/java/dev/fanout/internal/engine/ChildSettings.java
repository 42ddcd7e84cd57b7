// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.engine;

import dev.fanout.ChildSpec;
import dev.fanout.ChildSpec.Kind;
import dev.fanout.internal.bridge.PeriodicWork;
import dev.fanout.internal.failure.FailurePolicy;
import dev.fanout.internal.handler.SeparateCommits;
import dev.fanout.internal.store.Causes;
import dev.fanout.internal.store.Layout;
import dev.fanout.internal.topology.ChildRegistry;
import dev.fanout.internal.topology.DeclarationMapper;
import dev.fanout.internal.topology.EngineConfig;
import dev.fanout.internal.topology.EntityOrder;
import dev.fanout.internal.topology.UpstreamChain;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Describes the settings of this process's children, with the defaults resolved. The names and values are a stored format, which
 * {@code fanout settings} and {@code ParkedOutlooks} read. An empty value means none, and commas separate a list's elements.
 *
 * @param consumerConcurrency returns the concurrency of this process's consumers of a queue
 */
record ChildSettings<T>(EngineConfig<T> config, ChildRegistry<T> children, ToIntFunction<String> consumerConcurrency) {

    /** Returns nothing for a child that is attached differently than this process declares it. */
    Map<String, String> of(ChildSpec<T> child, Layout layout) {
        return layout.attachment(child.name())
                .filter(attachment -> DeclarationMapper.matches(child, attachment, layout))
                .map(attachment -> of(child, attachment, layout))
                .orElse(Map.of());
    }

    private Map<String, String> of(ChildSpec<T> child, Layout.Attachment attachment, Layout layout) {
        FailurePolicy policy = FailurePolicy.of(child, config.settings());
        Map<String, @Nullable Object> all = new HashMap<>();
        int concurrency =
                child.kind() == Kind.QUEUE ? consumerConcurrency.applyAsInt(child.name()) : child.concurrency();
        if (concurrency > 0) { // A process without consumers must not overwrite the value of one that has some.
            all.put("concurrency", concurrency);
        }
        all.put("maxAttempts", policy.limit().isDeclared() ? policy.limit().calls() : null);
        all.put("fallback", policy.limit().hasFallback());
        all.put("retryScheduleMillis", join(policy.schedule(), interval -> Long.toString(interval.toMillis())));
        all.put("retryOn", join(policy.retryOn(), Class::getName));
        all.put("noRetryOn", join(policy.noRetryOn(), Class::getName));
        all.put("dropBehind", child.dropsBehind());
        all.put("filter", child.filter());
        all.put("filterFunction", child.filterFunction());
        all.put("origin", child.origin());
        if (child.kind() == Kind.QUEUE) {
            all.put("backOffByInstance", child.backsOffByInstance());
        } else {
            all.put("timeoutMillis", timeout(child).toMillis());
            all.put("joins", joins(child, attachment, layout));
            all.put("strictOrder", child.isStrictOrder());
            all.put("latestOnly", child.isLatestOnly());
            all.put("transactionPerEvent", child.transactional() == null ? null : commitsEachEvent(child));
        }
        Map<String, String> texts = new HashMap<>(config.propertySets().of(child.name()));
        all.forEach((name, value) -> texts.put(name, Causes.storable(Objects.toString(value, ""))));
        return texts;
    }

    private Duration timeout(ChildSpec<T> child) {
        PeriodicWork work = config.periodicWork().getOrDefault(child.name(), PeriodicWork.NONE);
        return Objects.requireNonNullElse(child.timeout(), work.callTimeout(config.settings()));
    }

    private static boolean commitsEachEvent(ChildSpec<?> child) {
        return child.isTransactionPerEvent()
                || child.maxAttempts() > 0
                || (child.transactional() instanceof SeparateCommits projection && projection.commitsSeparately());
    }

    private String joins(ChildSpec<T> child, Layout.Attachment attachment, Layout layout) {
        boolean ordered = EntityOrder.isOrdered(
                child, attachment, layout.reading(attachment).size(), layout);
        UpstreamChain path = UpstreamChain.to(child, config, children, layout);
        return switch (EntityOrder.of(child, attachment, ordered, path, layout, config.handlers(), children.all())) {
            case DECLARED -> "declared";
            case JOINS -> "inferred";
            case MAY_JOIN -> "undecided";
            case GIVEN_UP -> "given_up";
            case NONE, WAIVED -> "no";
        };
    }

    private static <E> String join(List<E> elements, Function<E, String> text) {
        return elements.stream().map(text).collect(Collectors.joining(","));
    }
}
