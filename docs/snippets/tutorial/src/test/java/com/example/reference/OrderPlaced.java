// SPDX-License-Identifier: Apache-2.0
package com.example.reference;

import dev.fanout.spring.boot.FanoutEvent;

// snippet: spring-event
@FanoutEvent(type = "order.placed", entity = "order", id = "id")
record OrderPlaced(String id, String customer, long cents) {}
// end
