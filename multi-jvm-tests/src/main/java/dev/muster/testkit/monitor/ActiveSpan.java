package dev.muster.testkit.monitor;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;

/**
 * The time in which one instance of an entity has certainly been permitted to have effects. The clock is read on the
 * inner side of both lease checks, so a pause of the thread can only shorten the span. After a single turn, it ends
 * before it begins.
 *
 * @param entity the type and the id, as in {@code Account [a]}
 * @param firstNanos a time after the lease check of the first turn. It also identifies the instance on its node
 * @param lastNanos a time before the lease check of the latest turn
 */
record ActiveSpan(String entity, long firstNanos, long lastNanos) {
    /** Returns whether each of the two instances has had a turn after a turn of the other. */
    boolean overlaps(ActiveSpan other) {
        return firstNanos < other.lastNanos && other.firstNanos < lastNanos;
    }

    /** Appends this span to a batch. Java serialization of each span would slow down nodes with many entities. */
    void writeTo(ByteArrayOutputStream batch) {
        try {
            DataOutputStream out = new DataOutputStream(batch);
            out.writeUTF(entity);
            out.writeLong(firstNanos);
            out.writeLong(lastNanos);
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
    }

    static List<ActiveSpan> readAll(byte[] batch) {
        List<ActiveSpan> spans = new ArrayList<>();
        try (DataInputStream in = new DataInputStream(new ByteArrayInputStream(batch))) {
            while (in.available() > 0) {
                spans.add(new ActiveSpan(in.readUTF(), in.readLong(), in.readLong()));
            }
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
        return spans;
    }
}
