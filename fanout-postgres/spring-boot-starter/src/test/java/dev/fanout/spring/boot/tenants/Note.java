// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.tenants;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.Table;
import org.hibernate.annotations.TenantId;

@Entity
@Table(name = "note")
public class Note {

    @Id
    String id;

    @TenantId
    String tenant;

    protected Note() {}

    Note(String id) {
        this.id = id;
    }
}
