// SPDX-License-Identifier: Apache-2.0
package com.example.sealedfield;

import dev.fanout.spring.boot.FanoutEvent;
import java.util.Optional;
import org.springframework.boot.autoconfigure.AutoConfigurationPackage;

/** An application whose event has an optional field of a sealed type. */
@AutoConfigurationPackage
public class SealedEvents {

    public sealed interface Discount {}

    public record Percent(int value) implements Discount {}

    @FanoutEvent(type = "order.placed", entity = "order", id = "id")
    public record Placed(String id, Optional<Discount> discount) {}
}
