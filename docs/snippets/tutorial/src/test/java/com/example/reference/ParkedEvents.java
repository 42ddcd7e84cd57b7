// SPDX-License-Identifier: Apache-2.0
package com.example.reference;

import dev.fanout.Event;
import dev.fanout.FanoutListener;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.stereotype.Component;

// snippet: spring-listener
@Component
class ParkedEvents implements FanoutListener {
    private static final Logger LOG = LoggerFactory.getLogger(ParkedEvents.class);

    @Override
    public void parked(String handler, int partition, Event event, String cause) {
        LOG.error("{} parked event {}: {}", handler, event.id(), cause);
    }
}
// end
