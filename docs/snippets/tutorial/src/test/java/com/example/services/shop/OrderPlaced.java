// SPDX-License-Identifier: Apache-2.0
package com.example.services.shop;

import dev.fanout.spring.boot.FanoutEvent;

// snippet: services-published
@FanoutEvent(type = "order.placed", entity = "order", id = "id")
public record OrderPlaced(String id, String email, long cents) {}
// end
