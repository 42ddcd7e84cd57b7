// SPDX-License-Identifier: Apache-2.0
package com.example.topics;

import dev.fanout.spring.boot.FanoutEvent;

@FanoutEvent(type = "order.placed", entity = "order", id = "id")
record OrderPlaced(String id, String customer, long cents) {}
