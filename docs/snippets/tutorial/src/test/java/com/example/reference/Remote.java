// SPDX-License-Identifier: Apache-2.0
package com.example.reference;

import java.util.List;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;

/** Stands for the systems that the examples call, and records each call. */
class Remote implements SearchIndex, Renderer {
    final List<String> calls = new CopyOnWriteArrayList<>();

    void send(String to) {
        calls.add("send " + to);
    }

    void send(String to, UUID key) {
        calls.add("send " + to + " " + key);
    }

    @Override
    public void put(String id, Object document) {
        calls.add("put " + id + " " + document);
    }

    @Override
    public void delete(String id) {
        calls.add("delete " + id);
    }

    @Override
    public void render(String id) {
        calls.add("render " + id);
    }

    void ship(String id) {
        calls.add("ship " + id);
    }
}
