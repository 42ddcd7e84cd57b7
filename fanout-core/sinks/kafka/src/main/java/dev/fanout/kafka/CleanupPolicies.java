// SPDX-License-Identifier: Apache-2.0
package dev.fanout.kafka;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.DescribeConfigsOptions;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.jspecify.annotations.Nullable;

/**
 * Asks the brokers whether a topic is compacted. It caches no answer, because a deletion that is sent under an outdated
 * policy keeps its key for good. Thread-safe.
 */
final class CleanupPolicies {

    enum Policy {
        COMPACTED,
        NOT_COMPACTED,
        /** The brokers refuse the request, or do not support it. */
        UNREADABLE
    }

    private final Map<String, Object> settings;

    // Guarded by this.
    private @Nullable Admin admin;
    private boolean closed;

    CleanupPolicies(Map<String, Object> producerSettings) {
        settings = ConnectionSettings.admin(producerSettings);
    }

    /** Throws if the topic does not exist, or no broker answers in time. */
    Policy read(String topic, Duration timeout) throws ExecutionException, InterruptedException {
        Admin client = client();
        ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
        DescribeConfigsOptions options = new DescribeConfigsOptions().timeoutMs((int) Math.max(0, timeout.toMillis()));
        try {
            ConfigEntry policy = client.describeConfigs(List.of(resource), options)
                    .all()
                    .thenApply(configs -> configs.get(resource))
                    .get()
                    .get(TopicConfig.CLEANUP_POLICY_CONFIG);
            return policy != null && String.valueOf(policy.value()).contains(TopicConfig.CLEANUP_POLICY_COMPACT)
                    ? Policy.COMPACTED
                    : Policy.NOT_COMPACTED;
        } catch (ExecutionException failure) {
            Throwable cause = failure.getCause();
            if (cause instanceof AuthorizationException
                    || cause instanceof UnsupportedVersionException
                    || cause instanceof InvalidRequestException) {
                return Policy.UNREADABLE;
            } else if (cause instanceof TimeoutException) {
                discard(client); // A new client starts at bootstrap.servers again.
            }
            throw failure;
        }
    }

    synchronized void close() {
        closed = true;
        if (admin != null) {
            discard(admin);
        }
    }

    private synchronized Admin client() {
        if (closed) {
            throw new KafkaException("the sink is closed");
        } else if (admin == null) {
            admin = Admin.create(settings);
        }
        return admin;
    }

    private synchronized void discard(Admin client) {
        if (client.equals(admin)) {
            admin = null;
            client.close(Duration.ZERO);
        }
    }
}
