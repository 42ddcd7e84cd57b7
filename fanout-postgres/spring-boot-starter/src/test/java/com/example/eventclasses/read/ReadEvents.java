// SPDX-License-Identifier: Apache-2.0
package com.example.eventclasses.read;

import dev.fanout.spring.boot.FanoutEvent;
import org.springframework.boot.autoconfigure.AutoConfigurationPackage;

/** A service that reads one property of the events of another service. */
@AutoConfigurationPackage
public class ReadEvents {

    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    public record Amount(long cents) {}
}
