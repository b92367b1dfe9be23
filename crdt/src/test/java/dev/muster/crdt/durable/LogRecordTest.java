package dev.muster.crdt.durable;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.crdt.causal.CausalContext;
import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.Dot;
import dev.muster.crdt.causal.HybridClock;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Write;
import dev.muster.crdt.keyspace.CrdtStore;
import dev.muster.membership.wire.Extension;
import dev.muster.membership.wire.Extensions;
import dev.muster.membership.wire.MalformedFrameException;
import dev.muster.membership.wire.UnknownExtensionException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class LogRecordTest {
    /**
     * A snapshot of the prefix "k", in which replica 7 has written three times and the set "k" contains its second
     * write.
     */
    private static final byte[] FORMAT_1 = HexFormat.of()
            .parseHex("010101" + "01016b" + "0105" + "010000000000000007" + "010102016b02012a" + "0000"
                    + "010000000000000007" + "01010102");

    @Test
    void the_storage_format_is_stable() {
        Write write = new Write(new Dot(7, 2), new Key("k", Key.Type.SET), new byte[] {42});
        LogRecord.Part part = new LogRecord.Part(
                5, new Delta(List.of(write), List.of(), CausalContext.EMPTY), CausalContext.of(7, 1, 3));
        LogRecord record = new LogRecord(
                true, true, DurableKeyPrefixes.parse("keys", List.of("k")), List.of(part), Extensions.NONE);

        byte[] format2 = Arrays.copyOf(FORMAT_1, FORMAT_1.length + 1);
        format2[0] = 2;

        assertThat(record.encode()).isEqualTo(format2);
        assertThat(LogRecord.decode(format2)).isEqualTo(record);
        assertThat(LogRecord.decode(FORMAT_1)).isEqualTo(record);
    }

    @Test
    void a_truncated_record_is_rejected() {
        for (int length = 0; length < FORMAT_1.length; length++) {
            byte[] part = Arrays.copyOf(FORMAT_1, length);
            assertThatThrownBy(() -> LogRecord.decode(part)).isInstanceOf(MalformedFrameException.class);
        }
    }

    @Test
    void the_next_snapshot_keeps_an_unknown_optional_extension() {
        Extension unknown = Extension.optional(9, out -> out.writeString("new"));
        ReplayedLog replayed = ReplayedLog.replay(List.of(FORMAT_1, commitWith(unknown)));

        CrdtStore store = new CrdtStore(1, new HybridClock(60_000), () -> 0);
        LogCommit snapshot = new LogCommitPlanner(store, replayed).nextCommit(DurableKeyPrefixes.NONE, Set.of());

        assertThat(snapshot.isSnapshot()).isTrue();
        assertThat(LogRecord.decode(snapshot.encodeRecord(0)).extensions().all())
                .containsExactly(unknown);
    }

    @Test
    void a_log_with_an_unknown_required_extension_is_refused() {
        List<byte[]> log = List.of(FORMAT_1, commitWith(Extension.required(9, out -> {})));

        assertThatThrownBy(() -> ReplayedLog.replay(log)).isInstanceOf(UnknownExtensionException.class);
    }

    private static byte[] commitWith(Extension extension) {
        return new LogRecord(false, true, DurableKeyPrefixes.NONE, List.of(), Extensions.of(extension)).encode();
    }
}
