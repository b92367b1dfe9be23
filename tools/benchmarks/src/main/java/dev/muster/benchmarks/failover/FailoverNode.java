package dev.muster.benchmarks.failover;

import dev.muster.benchmarks.load.Kind;
import dev.muster.benchmarks.load.Receiver;
import dev.muster.benchmarks.load.ShardIds;
import dev.muster.benchmarks.load.Site;
import dev.muster.benchmarks.load.Subject;
import dev.muster.benchmarks.load.Tally;
import dev.muster.benchmarks.load.Target;
import dev.muster.benchmarks.process.Commands;
import dev.muster.benchmarks.process.Words;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.jspecify.annotations.Nullable;

/** A node that may be hit, or asks the entities of one that is. */
public final class FailoverNode {
    private static final Duration LIMIT = Duration.ofMinutes(2);
    private static final long ANSWER_SECONDS = 3;

    private final Subject subject;
    private final List<Target> entities;
    private final NodeExit nodeExit;
    private @Nullable Caller caller;

    private FailoverNode(Words words) throws Exception {
        Kind kind = Kind.labelled(words.text("kind"));
        Site site = Site.of(words);
        subject = kind.start(site, Receiver.counting(Tally.ofProcess()));
        entities = ShardIds.oneOfEach(kind, site.shards()).stream()
                .map(subject::target)
                .toList();
        nodeExit = NodeExit.of(subject.system());
    }

    /** Entry point of the child. */
    public static void main(String[] arguments) {
        Commands.serve(() -> new FailoverNode(Words.parse(arguments[0])).commands());
    }

    private Commands commands() {
        return new Commands()
                .on("oldest", order -> Words.none().with("address", oldest()))
                .on(
                        "count-in",
                        order -> Words.none()
                                .with("entities", livingIn(order.number("pid")).size()))
                .on("follow", order -> {
                    nodeExit.begin(order.text("address"));
                    return Words.none();
                })
                .on("learned", order -> nodeExit.read())
                .on("call", order -> {
                    caller = new Caller(livingIn(order.number("pid")));
                    return Words.none();
                })
                .on("answers", order -> answers());
    }

    private Words answers() throws Exception {
        if (caller == null) {
            throw new IllegalStateException("nobody is called");
        }
        try (Caller calling = caller) {
            List<Caller.Answer> answers = calling.answers(LIMIT);
            return Words.none()
                    .with("owned", joined(answers, Caller.Answer::sinceNanos))
                    .with("answered", joined(answers, Caller.Answer::answeredNanos));
        }
    }

    private static String joined(List<Caller.Answer> answers, ToLongFunction<Caller.Answer> instant) {
        return answers.stream()
                .map(answer -> Long.toString(instant.applyAsLong(answer)))
                .collect(Collectors.joining(","));
    }

    /** While shards move, Pekko loses some questions: who does not answer soon does not count. */
    private List<Target> livingIn(long pid) {
        List<CompletableFuture<Boolean>> found = new ArrayList<>();
        entities.forEach(entity -> found.add(entity.locate()
                .toCompletableFuture()
                .copy()
                .orTimeout(ANSWER_SECONDS, TimeUnit.SECONDS)
                .handle((there, failure) -> failure == null && (long) there == pid)));
        List<Target> there = new ArrayList<>();
        for (int index = 0; index < entities.size(); index++) {
            if (found.get(index).join()) {
                there.add(entities.get(index));
            }
        }
        return there;
    }

    private List<Member> members() {
        List<Member> up = new ArrayList<>();
        Cluster.get(subject.system()).state().getMembers().forEach(member -> {
            if (member.status().equals(MemberStatus.up())) {
                up.add(member);
            }
        });
        return up;
    }

    private String oldest() {
        Member oldest = members().get(0);
        for (Member member : members()) {
            oldest = member.isOlderThan(oldest) ? member : oldest;
        }
        return oldest.address().getHost().orElseThrow() + ":"
                + oldest.address().getPort().orElseThrow();
    }
}
