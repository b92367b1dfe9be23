package dev.muster.runtime.web;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.runtime.web.EventFrameQueue.Frame;
import org.junit.jupiter.api.Test;

class EventFrameQueueTest {
    @Test
    void a_new_snapshot_replaces_only_the_queued_snapshot_of_the_same_name() {
        EventFrameQueue queue = new EventFrameQueue(8);

        queue.offer(snapshot("view", "1"));
        queue.offer(snapshot("other", "1"));
        queue.offer(event("e"));
        queue.offer(snapshot("view", "2"));

        assertThat(queue.poll()).isEqualTo(snapshot("other", "1"));
        assertThat(queue.poll()).isEqualTo(event("e"));
        assertThat(queue.poll()).isEqualTo(snapshot("view", "2"));
        assertThat(queue.poll()).isNull();
        assertThat(queue.droppedCount()).isZero();
    }

    @Test
    void a_full_queue_drops_the_oldest_frame_and_counts_it() {
        EventFrameQueue queue = new EventFrameQueue(2);

        queue.offer(event("a"));
        queue.offer(event("b"));
        queue.offer(event("c"));

        assertThat(queue.size()).isEqualTo(2);
        assertThat(queue.droppedCount()).isEqualTo(1);
        assertThat(queue.poll()).isEqualTo(event("b"));
    }

    @Test
    void a_full_queue_keeps_a_snapshot_that_is_older_than_its_events() {
        EventFrameQueue queue = new EventFrameQueue(2);

        queue.offer(snapshot("view", "1"));
        queue.offer(event("a"));
        queue.offer(event("b"));

        assertThat(queue.frames()).containsExactly(snapshot("view", "1"), event("b"));
        queue.offer(snapshot("other", "1"));
        queue.offer(snapshot("third", "1"));
        assertThat(queue.frames()).containsExactly(snapshot("other", "1"), snapshot("third", "1"));
        assertThat(queue.droppedCount()).isEqualTo(3);
    }

    @Test
    void data_of_several_lines_is_sent_as_one_event() {
        assertThat(new Frame(Frame.Kind.EVENT, "note", "one\ntwo").toEvent().toWireFormat())
                .isEqualTo("event: note\ndata: one\ndata: two\n\n");
        assertThat(new Frame(Frame.Kind.EVENT, "note", "").toEvent().toWireFormat())
                .isEqualTo("event: note\ndata: \n\n");
        assertThat(new Frame(Frame.Kind.EVENT, "note", "one\r\n\rtwo\n")
                        .toEvent()
                        .toWireFormat())
                .isEqualTo("event: note\ndata: one\ndata: \ndata: two\ndata: \n\n");
    }

    @Test
    void an_event_name_cannot_inject_another_event() {
        assertThatThrownBy(() -> new Frame(Frame.Kind.EVENT, "a\ndata: x", "y"))
                .isInstanceOf(IllegalArgumentException.class);
    }

    private static Frame event(String data) {
        return new Frame(Frame.Kind.EVENT, "event", data);
    }

    private static Frame snapshot(String name, String data) {
        return new Frame(Frame.Kind.SNAPSHOT, name, data);
    }
}
