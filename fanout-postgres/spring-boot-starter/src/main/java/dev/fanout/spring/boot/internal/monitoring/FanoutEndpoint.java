// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.monitoring;

import dev.fanout.Fanout;
import java.util.Map;
import org.springframework.boot.actuate.endpoint.OperationResponseBody;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;

/**
 * The read-only {@code fanout} endpoint of Actuator.
 *
 * @param fanout the engine
 */
@Endpoint(id = "fanout")
public record FanoutEndpoint(Fanout<?> fanout) {

    /**
     * Reads the status.
     *
     * @return each lane, each audit, and each partition of each attached child
     */
    @ReadOperation
    public Map<String, Object> status() {
        return OperationResponseBody.of(
                new StatusReport(fanout).full(fanout.audits().list()));
    }
}
