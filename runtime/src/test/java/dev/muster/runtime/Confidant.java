package dev.muster.runtime;

import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/** A test entity that stores strings as events and erases itself on {@link Forget}. */
public final class Confidant extends EventSourcedEntity<Confidant, Confidant.Secrets, Confidant.Told> {
    static final Set<String> ACTIVATED = ConcurrentHashMap.newKeySet();

    public sealed interface Command<R> extends Request<Confidant, R> permits Tell, Recall, Forget {}

    public record Secrets(List<String> all) {}

    public record Told(String secret) {}

    public record Tell(String secret) implements Command<Integer> {}

    public record Recall() implements Command<Secrets> {}

    public record Forget() implements Command<Void> {}

    public Confidant() {
        super(new Secrets(List.of()));
        on(
                Tell.class,
                tell -> persist(new Told(tell.secret()))
                        .thenReply(secrets -> secrets.all().size()));
        on(Recall.class, recall -> reply(state()));
        on(Forget.class, forget -> forget().thenDone());
    }

    @Override
    protected Secrets apply(Secrets secrets, Told event) {
        return new Secrets(
                Stream.concat(secrets.all().stream(), Stream.of(event.secret())).toList());
    }

    @Override
    protected void onActivate() {
        ACTIVATED.add(id());
    }
}
