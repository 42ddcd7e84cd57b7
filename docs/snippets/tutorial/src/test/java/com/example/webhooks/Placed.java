// SPDX-License-Identifier: Apache-2.0
package com.example.webhooks;

import dev.fanout.spring.boot.FanoutEvent;

// snippet: webhook-event
@FanoutEvent(type = "order.placed", entity = "order", id = "id", tenant = "customer")
record Placed(String id, String customer, String email, int cents) {}
// end
