// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.transaction;

import jakarta.persistence.AttributeConverter;
import jakarta.persistence.Convert;
import jakarta.persistence.Embeddable;
import jakarta.persistence.Embedded;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.PostUpdate;
import jakarta.persistence.PreUpdate;
import jakarta.persistence.Table;
import jakarta.persistence.Transient;
import jakarta.persistence.Version;
import org.hibernate.annotations.JdbcTypeCode;
import org.hibernate.type.SqlTypes;

/** An entity that is dirty at every flush, because its values have no {@code equals}. */
@Entity(name = "Ledger")
@Table(name = "ledger")
class Ledger {

    static final String TABLE = "create table ledger (id int primary key, version int default 0,"
            + " amount int default 0 check (amount >= 0), converted text default '', embedded text default '',"
            + " json jsonb default '{\"text\": \"\"}')";

    static final class Note {
        public String text = "";
    }

    static final class Document {
        public String text = "";
    }

    static final class NoteConverter implements AttributeConverter<Note, String> {
        @Override
        public String convertToDatabaseColumn(Note note) {
            return note.text;
        }

        @Override
        public Note convertToEntityAttribute(String text) {
            Note note = new Note();
            note.text = text;
            return note;
        }
    }

    /** The same row, with a callback that rejects every update. */
    @Entity(name = "ClosedLedger")
    @Table(name = "ledger")
    static class Closed {
        @Id
        int id;

        int amount;

        @PreUpdate
        void updating() {
            throw new Workload.Rejected();
        }
    }

    @Embeddable
    static class Details {
        @Convert(converter = NoteConverter.class)
        Note embedded;
    }

    @Id
    int id;

    @Version
    int version;

    int amount;

    @Convert(converter = NoteConverter.class)
    Note converted;

    @Embedded
    Details details;

    @JdbcTypeCode(SqlTypes.JSON)
    Document json;

    @Transient
    Runnable afterUpdate = () -> {};

    @PostUpdate
    void updated() {
        afterUpdate.run();
    }
}
