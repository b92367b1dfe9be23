package dev.muster.benchmarks.process;

import java.nio.ByteBuffer;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.remote.artery.RemoteInstrument;
import org.jspecify.annotations.Nullable;

/** A Pekko remote instrument that observes every outgoing message without adding metadata to it. */
public abstract class SentMessageInstrument extends RemoteInstrument {
    private static final byte IDENTIFIER = 17;

    /** Called on the sending thread for each message. {@code bytes} is its size including headers. */
    protected abstract void onMessageSent(
            @Nullable ActorRef recipient, Object message, @Nullable ActorRef sender, int bytes);

    @Override
    public final byte identifier() {
        return IDENTIFIER;
    }

    @Override
    public final void remoteMessageSent(
            @Nullable ActorRef recipient, Object message, @Nullable ActorRef sender, int size, long time) {
        onMessageSent(recipient, message, sender, size);
    }

    @Override
    public final void remoteWriteMetadata(
            @Nullable ActorRef recipient, Object message, @Nullable ActorRef sender, ByteBuffer buffer) {}

    @Override
    public final void remoteReadMetadata(
            @Nullable ActorRef recipient, Object message, @Nullable ActorRef sender, ByteBuffer buffer) {}

    @Override
    public final void remoteMessageReceived(
            @Nullable ActorRef recipient, Object message, @Nullable ActorRef sender, int size, long time) {}
}
