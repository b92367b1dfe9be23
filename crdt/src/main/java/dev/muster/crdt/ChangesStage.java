package dev.muster.crdt;

import dev.muster.crdt.keyspace.CoalescingNotifier;
import org.apache.pekko.stream.Attributes;
import org.apache.pekko.stream.Outlet;
import org.apache.pekko.stream.SourceShape;
import org.apache.pekko.stream.stage.AbstractOutHandler;
import org.apache.pekko.stream.stage.AsyncCallback;
import org.apache.pekko.stream.stage.GraphStage;
import org.apache.pekko.stream.stage.GraphStageLogic;
import org.jspecify.annotations.Nullable;

/**
 * A Pekko Streams source that emits the values of one key, driven by the same signals as listeners. It buffers nothing:
 * when there is demand, it emits the current value.
 */
final class ChangesStage<V> extends GraphStage<SourceShape<Change<V>>> {
    private static final int MAX_READ_ATTEMPTS = 10;

    private final Outlet<Change<V>> out = Outlet.create("changes");
    private final SourceShape<Change<V>> shape = SourceShape.of(out);
    private final SlotHandle<V> handle;
    private final SessionToken resumeToken;

    /** Creates a source that skips the first value if it is the one for which {@code resumeToken} was issued. */
    ChangesStage(SlotHandle<V> handle, SessionToken resumeToken) {
        this.handle = handle;
        this.resumeToken = resumeToken;
    }

    @Override
    public SourceShape<Change<V>> shape() {
        return shape;
    }

    @Override
    public GraphStageLogic createLogic(Attributes attributes) {
        return new Logic();
    }

    private final class Logic extends GraphStageLogic {
        private final AsyncCallback<Runnable> onStageThread = createAsyncCallback(Runnable::run);
        private final CoalescingNotifier notifier = new CoalescingNotifier(onStageThread::invoke, this::onChangeOrPull);
        private @Nullable V lastValue;

        Logic() {
            super(shape);
            setHandler(out, new AbstractOutHandler() {
                @Override
                public void onPull() {
                    onChangeOrPull();
                }
            });
        }

        @Override
        public void preStart() {
            handle.slot().addListener(notifier);
        }

        @Override
        public void postStop() {
            handle.slot().removeListener(notifier);
            notifier.close();
        }

        private void onChangeOrPull() {
            if (handle.handleContext().replication().isClosed()) {
                completeStage();
            } else if (isAvailable(out)) {
                try {
                    pushIfChanged();
                } catch (Exception unreadable) { // Kotlin code can throw checked exceptions without declaring them.
                    failStage(unreadable);
                }
            }
        }

        private void pushIfChanged() {
            boolean isResuming = lastValue == null && resumeToken.content() != 0;
            Change<V> current = readValueAndToken();
            // A token read during a concurrent write has no content hash to compare with, so read again.
            for (int attempts = 1;
                    isResuming && current.token().content() == 0 && attempts < MAX_READ_ATTEMPTS;
                    attempts++) {
                current = readValueAndToken();
            }
            if (!current.value().equals(lastValue)) {
                lastValue = current.value();
                if (!isResuming || resumeToken.content() != current.token().content()) {
                    push(out, current);
                }
            }
        }

        /**
         * Combines the tokens from before and after reading the value, so that a concurrent change cannot go unnoticed.
         */
        private Change<V> readValueAndToken() {
            SessionToken before = handle.token();
            V value = handle.currentValue();
            return new Change<>(value, before.and(handle.token()));
        }
    }
}
