// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import java.util.List;
import java.util.Map;

/** A payload before its upcast. For one decoding, {@code owners} caches its objects by property name and value. */
record OriginalPayload(String json, Map<String, Map<Object, List<Object>>> owners) {}
