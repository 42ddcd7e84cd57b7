// SPDX-License-Identifier: Apache-2.0
package com.example.services.shop;

import org.springframework.boot.autoconfigure.AutoConfigurationPackage;

/** Only publishes. Its package holds the event's class, as an application's does. */
@AutoConfigurationPackage
public class Shop {}
