// SPDX-License-Identifier: Apache-2.0
package com.example.webhooks;

import dev.fanout.spring.boot.FanoutEvent;

// snippet: webhook-deletion
@FanoutEvent(type = "order.deleted", entity = "order", id = "id", tenant = "customer", deleted = true)
record Deleted(String id, String customer) {}
// end
