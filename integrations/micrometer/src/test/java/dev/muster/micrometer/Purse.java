package dev.muster.micrometer;

import dev.muster.sharding.EventSourcedEntity;
import dev.muster.sharding.Request;
import java.time.Duration;
import java.util.List;

/** An entity that performs every operation that can be timed or traced. */
final class Purse extends EventSourcedEntity<Purse, Long, Purse.Changed> {
    sealed interface Command<R> extends Request<Purse, R> {}

    record Add(long cents) implements Command<Long> {}

    record Get() implements Command<Long> {}

    /** A list may be mutable, so this request is encoded even when it stays on one node. */
    record Echo(List<String> words) implements Command<List<String>> {}

    record Pay(String to) implements Command<Void> {}

    record AddLater(long millis) implements Command<Void> {}

    record Copy(String from) implements Command<Void> {}

    record Break() implements Command<Void> {}

    record Changed(long cents) {}

    Purse() {
        super(0L);
        on(
                Add.class,
                add -> add.cents() == 0
                        ? reject("nothing")
                        : persist(new Changed(add.cents())).thenReply(sum -> sum));
        on(Get.class, get -> reply(state()));
        on(Echo.class, echo -> reply(echo.words()));
        on(
                Pay.class,
                pay -> persist(new Changed(-1))
                        .thenSend(entity(Purse.class, pay.to()), new Add(1))
                        .thenDone());
        on(
                AddLater.class,
                later -> persist(new Changed(0))
                        .remind("add", Duration.ofMillis(later.millis()), new Add(1))
                        .thenDone());
        on(Copy.class, copy -> {
            pipe(entity(Purse.class, copy.from()).ask(new Get()), cents -> new Add(cents + 1));
            return done();
        });
        on(Break.class, broken -> {
            throw new IllegalStateException("as it was asked to");
        });
    }

    @Override
    protected Long apply(Long sum, Changed event) {
        return sum + event.cents();
    }
}
