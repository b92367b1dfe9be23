package dev.muster.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.build.Seeds;
import dev.muster.runtime.source.DeadLetter;
import dev.muster.runtime.source.LogRecord;
import dev.muster.runtime.source.PartitionStatus;
import dev.muster.runtime.source.PartitionedLog;
import dev.muster.runtime.source.PlantedBug;
import dev.muster.runtime.source.Source;
import dev.muster.runtime.source.SourceStatus;
import dev.muster.runtime.source.Start;
import dev.muster.runtime.source.TestLog;
import dev.muster.runtime.source.Wallet;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs a source under the faults of the nodes, the store, the log, the receivers and the dead letters at once. */
@Tag("extended")
class SourceSeedsTest {
    private static final List<String> KEYS = List.of("a", "b", "c", "d");
    private static final Duration TWO_DAYS = Duration.ofDays(2);

    private final Map<String, Integer> paths = new TreeMap<>();

    @Test
    void each_record_takes_effect_once_and_in_order_or_is_accounted_for() {
        int firstSeed = Integer.getInteger("source.first-seed", 1);
        int seeds = Integer.getInteger("source.seeds", Seeds.share(5000, 100));

        var faults = ApplicationKit.explore(firstSeed, seeds, Run::new, run -> run.node(run.log), Run::play);

        System.out.println(paths + " " + faults);
        assertThat(paths)
                .containsKeys("cluster down for two days", "log down for two days", "receiver down for two days")
                .containsKeys("skipped loss", "skipped poison", "new partition", "dead letter", "without an operator");
    }

    @Test
    void a_position_that_is_stored_before_its_messages_is_found() {
        assertThatThrownBy(() ->
                        ApplicationKit.explore(200, Run::new, run -> run.node(new PlantedBug(run.log)), Run::play))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("records that were lost silently");
    }

    private final class Run {
        final TestLog log = new TestLog(2);
        final List<LogRecord> appended = new ArrayList<>();
        final Map<String, DeadLetter> deadLetters = new LinkedHashMap<>();

        /** The texts of the records that retention or a new log has deleted, of which a source must learn. */
        final Set<String> deleted = new HashSet<>();

        /** The texts of the records that were deleted without a trace, if the source had not reached them. */
        final Set<String> vanished = new HashSet<>();

        int partitionCount = 2;
        String brokenWallet = "";
        boolean areDeadLettersDown;
        boolean needsOperator;

        Node.Builder node(PartitionedLog source) {
            return Node.named("wallets")
                    .entity(Wallet.class, () -> new Wallet(id -> id.equals(brokenWallet)))
                    .source("payments", source.from(Start.EARLIEST), Wallet::route, letter -> {
                        deadLetters.put(letter.id(), letter);
                        return areDeadLettersDown
                                ? CompletableFuture.failedFuture(new IOException("no reply"))
                                : CompletableFuture.completedFuture(null);
                    });
        }

        void play(ApplicationKit app) {
            app.settle();
            app.nextRelease(node(log));
            app.injectFaults();
            log.injectFaults(app.seed());
            for (int step = 0; step < 10; step++) {
                append(app.random());
                app.advance(Duration.ofMillis(app.random().nextInt(app.random().nextBoolean() ? 20 : 3000)));
                if (step == 5) {
                    haveLongOutage(app);
                }
                disturb(app);
            }

            app.stopFaults();
            log.stopFaults();
            recover();
            // An operator's queries activate the partitions, which must otherwise resume by themselves.
            count(needsOperator ? "with an operator" : "without an operator");
            for (int round = 0; needsOperator && round < 100 && !repair(app); round++) {
                app.advance(Duration.ofSeconds(5));
            }
            app.settle();

            check(app, app.await(app.source("payments").status()));
        }

        void append(RandomGenerator random) {
            for (int left = random.nextInt(4); left > 0; left--) {
                int kind = random.nextInt(30);
                String text =
                        kind < 3 ? List.of("unreadable", "rejected", "poison").get(kind) : "paid";
                needsOperator |= text.equals("poison");
                appended.add(log.append(KEYS.get(random.nextInt(KEYS.size())), text + appended.size()));
            }
        }

        /** Retries make two days expensive, so few seeds spend them on running nodes. */
        void haveLongOutage(ApplicationKit app) {
            if (app.seed() % 500 == 50 || app.seed() % 500 == 99) {
                boolean isLog = app.seed() % 500 == 50;
                count((isLog ? "log" : "receiver") + " down for two days");
                app.stopFaults();
                recover();
                log.setAvailable(!isLog);
                brokenWallet = isLog ? "" : "a";
                appended.add(log.append("a", "paid" + appended.size()));
                app.advance(TWO_DAYS);
                recover();
                app.injectFaults();
            } else if (app.seed() % 2 == 0) {
                count("cluster down for two days");
                app.run().cluster().restartAll();
                app.run().cluster().scheduler().setWallClock(app.now().plus(TWO_DAYS));
            }
        }

        void recover() {
            log.setAvailable(true);
            brokenWallet = "";
            areDeadLettersDown = false;
        }

        void disturb(ApplicationKit app) {
            Source source = app.source("payments");
            LogRecord some =
                    appended.isEmpty() ? null : appended.get(app.random().nextInt(appended.size()));
            int partition = some == null ? 0 : Integer.parseInt(some.partition());
            long offset = some == null ? 0 : some.offset();
            int kind = app.random().nextInt(app.seed() % 3 == 0 ? 8 : 24);
            needsOperator |= kind >= 8;
            switch (kind) {
                case 0 -> log.setAvailable(false);
                case 1 -> brokenWallet = KEYS.get(app.random().nextInt(KEYS.size()));
                case 2 -> areDeadLettersDown = true;
                case 3, 4, 5 -> recover();
                case 6 -> log.appendHole(partition);
                case 7 -> {
                    count("new partition");
                    partitionCount++;
                    log.addPartitions(1);
                }
                case 8 -> {
                    log.trim(partition, offset);
                    delete(each -> each.partition().equals(String.valueOf(partition)) && each.offset() < offset, false);
                }
                case 9 -> {
                    log.truncate(partition, offset);
                    delete(each -> each.partition().equals(String.valueOf(partition)) && each.offset() >= offset, true);
                }
                case 10 -> {
                    log.recreate();
                    delete(each -> true, false);
                    // An added partition that the source has not found yet leaves no trace.
                    appended.stream()
                            .filter(each -> Integer.parseInt(each.partition()) >= 2)
                            .forEach(each -> vanished.add(each.text()));
                }
                case 11 -> attempt(app, source.pause());
                case 12, 13 -> attempt(app, source.resume());
                case 14, 15, 16 -> repair(app);
                default -> {}
            }
        }

        /** Unread records that are truncated leave no trace. */
        void delete(Predicate<LogRecord> condition, boolean isTruncation) {
            for (LogRecord record : appended) {
                if (condition.test(record) && !deleted.contains(record.text())) {
                    (isTruncation ? vanished : deleted).add(record.text());
                }
            }
        }

        /** Skips what no retry resolves, as an operator would. Returns whether the source has caught up. */
        boolean repair(ApplicationKit app) {
            Source source = app.source("payments");
            SourceStatus status = attempt(app, source.status());
            if (status == null) {
                return false;
            }
            for (PartitionStatus partition : status.partitions()) {
                if (partition.isSkippable()) {
                    count(partition.stall().orElseThrow().contains("poison") ? "skipped poison" : "skipped loss");
                    attempt(app, source.skip(partition.partition(), partition.position()));
                }
            }
            if (status.isPaused() && app.random().nextBoolean()) {
                attempt(app, source.resume());
            }
            return status.isCaughtUp() && !status.isPaused();
        }

        <T> T attempt(ApplicationKit app, CompletionStage<T> stage) {
            return app.await(stage.exceptionally(failure -> null));
        }

        void check(ApplicationKit app, SourceStatus status) {
            assertThat(status.isCaughtUp()).as("caught up: %s", status).isTrue();
            assertThat(status.partitions()).hasSize(partitionCount);
            List<String> outcomes = new ArrayList<>();
            for (String key : KEYS) {
                List<String> paid = app.events(Wallet.class, key).stream()
                        .map(event -> ((Wallet.Paid) event).text())
                        .toList();
                outcomes.addAll(paid);
                for (PartitionStatus partition : status.partitions()) {
                    List<String> inLog = appended.stream()
                            .filter(each ->
                                    each.key().equals(key) && each.partition().equals(partition.partition()))
                            .map(LogRecord::text)
                            .toList();
                    assertThat(paid.stream().filter(inLog::contains).toList())
                            .as("the order of %s", key)
                            .isEqualTo(inLog.stream().filter(paid::contains).toList());
                }
            }
            assertThat(outcomes).allMatch(text -> text.startsWith("paid"));
            for (DeadLetter letter : deadLetters.values()) {
                count("dead letter");
                assertThat(letter.record().text())
                        .startsWith(letter.rejectedBy().isPresent() ? "rejected" : "unreadable");
                outcomes.add(letter.record().text());
            }
            assertThat(outcomes).doesNotHaveDuplicates();

            List<String> lost = new ArrayList<>();
            for (LogRecord record : appended) {
                String text = record.text();
                boolean wasSkipped = status.partitions()
                                        .get(Integer.parseInt(record.partition()))
                                        .skips()
                                > 0
                        && (deleted.contains(text) || text.startsWith("poison"));
                if (!outcomes.contains(text) && !wasSkipped && !vanished.contains(text)) {
                    lost.add(text);
                }
            }
            assertThat(lost).as("records that were lost silently").isEmpty();
        }

        void count(String path) {
            paths.merge(path, 1, Integer::sum);
        }
    }
}
