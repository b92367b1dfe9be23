package dev.muster.runtime.view;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.muster.persistence.view.ViewStore.Problem;
import dev.muster.persistence.view.ViewStore.Row;
import dev.muster.runtime.ViewRow;
import dev.muster.runtime.ViewStatus;
import java.io.ByteArrayOutputStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Converts rows and failures to what the store holds. A body is the length of the entity's id in two bytes, the id, and
 * then the row as CBOR or the reason as UTF-8.
 */
final class RowCodec {
    static final int MAX_ROW_BYTES = 16 << 10;

    private RowCodec() {}

    /** Runs the row's accessors, which may throw. */
    static <R> Row encodeRow(ViewDefinition<R> view, String entityId, long version, R value) {
        byte[] encoded = view.codec().encode(value);
        if (encoded.length > MAX_ROW_BYTES) {
            throw new IllegalArgumentException("a row must have at most " + MAX_ROW_BYTES + " bytes, had "
                    + encoded.length + "; shorten its texts and lists in the view's function");
        }
        byte[] id = encodeId(entityId);
        List<byte[]> keys = new ArrayList<>();
        for (List<RowField<R>> index : view.indexes()) {
            ByteArrayOutputStream key = new ByteArrayOutputStream();
            index.forEach(field -> key.writeBytes(field.encode(field.accessor().valueOf(value))));
            key.writeBytes(id);
            keys.add(key.toByteArray());
        }
        return new Row(id, version, toBody(entityId, encoded), keys);
    }

    static Row encodeAbsence(String entityId, long version) {
        return new Row(encodeId(entityId), version, null, List.of());
    }

    static <R> ViewRow<R> decodeRow(ViewDefinition<R> view, byte[] body) {
        return new ViewRow<>(entityIdOf(body), view.codec().decode(contentOf(body)));
    }

    static Problem encodeFailure(String entityId, long nowMillis, String reason) {
        return new Problem(encodeId(entityId), nowMillis, toBody(entityId, reason.getBytes(UTF_8)));
    }

    static ViewStatus.Failure decodeFailure(Problem problem) {
        return new ViewStatus.Failure(
                entityIdOf(problem.body()),
                Instant.ofEpochMilli(problem.sinceMillis()),
                new String(contentOf(problem.body()), UTF_8));
    }

    static byte[] encodeId(String entityId) {
        return KeyEncoding.encode(entityId);
    }

    private static byte[] toBody(String entityId, byte[] content) {
        byte[] id = entityId.getBytes(UTF_8);
        byte[] length = {(byte) (id.length >> 8), (byte) id.length};
        return KeyEncoding.concat(KeyEncoding.concat(length, id), content);
    }

    private static String entityIdOf(byte[] body) {
        return new String(body, 2, idLengthOf(body), UTF_8);
    }

    private static byte[] contentOf(byte[] body) {
        return Arrays.copyOfRange(body, 2 + idLengthOf(body), body.length);
    }

    private static int idLengthOf(byte[] body) {
        return (body[0] & 0xff) << 8 | (body[1] & 0xff);
    }
}
