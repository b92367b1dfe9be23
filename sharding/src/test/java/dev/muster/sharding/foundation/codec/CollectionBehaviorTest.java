package dev.muster.sharding.foundation.codec;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.sharding.WireBean;
import java.time.DayOfWeek;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** A state is refused if its collections or its defaults would behave differently after a restart. */
class CollectionBehaviorTest {
    private static final String[] NO_TAGS = {};

    record Auction(Map<String, NavigableSet<Integer>> bids) {}

    @WireBean
    public static class Poll {
        public Collection<String> voters = new ArrayList<>();
        public Set<DayOfWeek> days = new HashSet<>();
        public Map<String, Long> recent = new LinkedHashMap<>();
        public List<String[]> tags = new ArrayList<>();
    }

    @WireBean
    public static class Week {
        private final Set<DayOfWeek> days = EnumSet.noneOf(DayOfWeek.class);

        public Set<DayOfWeek> getDays() {
            return days;
        }

        public void setDays(Set<DayOfWeek> added) {
            days.addAll(added);
        }
    }

    @WireBean
    public static class Trial {
        public long endSecond = Instant.now().getEpochSecond() + 86_400;
    }

    @Test
    void a_nested_comparator_is_refused() {
        assertThat(findLoss(new Auction(Map.of("lot", new TreeSet<>(Comparator.reverseOrder())))))
                .hasValueSatisfying(loss -> assertThat(loss).contains("bids", "has a comparator"));
        assertThat(findLoss(new Auction(Map.of("lot", new TreeSet<>())))).isEmpty();
    }

    @Test
    void a_collection_that_orders_or_merges_its_entries_is_refused() {
        Poll merging = new Poll();
        merging.voters = new HashSet<>();
        Poll queued = new Poll();
        queued.voters = new PriorityQueue<>();
        Poll ordered = new Poll();
        ordered.days = EnumSet.of(DayOfWeek.FRIDAY);

        assertThat(List.of(merging, queued, ordered))
                .allSatisfy(poll -> assertThat(findLoss(poll).orElseThrow()).contains("differently after a restart"));
    }

    @Test
    void an_evicting_map_is_refused() {
        Poll poll = new Poll();
        poll.recent = new LinkedHashMap<>() {
            private static final long serialVersionUID = 1L;

            @Override
            protected boolean removeEldestEntry(Map.Entry<String, Long> eldest) {
                return size() > 2;
            }
        };

        assertThat(findLoss(poll).orElseThrow()).contains("recent");
    }

    @Test
    void a_setter_may_restore_the_class_and_an_empty_array_may_be_shared() {
        Poll poll = new Poll();
        poll.tags.addAll(List.of(NO_TAGS, NO_TAGS));

        assertThat(findLoss(poll)).isEmpty();
        assertThat(findLoss(new Week())).isEmpty();
    }

    @Test
    void an_initial_value_that_counts_seconds_is_changing() {
        assertThat(BeanClass.of(Trial.class).hasChangingInitialValue("endSecond"))
                .isTrue();
    }

    private static Optional<String> findLoss(Object state) {
        TypeCodec codec = TypeCodec.of(state.getClass());
        return StateStructure.of(state, false).findLoss(() -> codec.decode(codec.encodeReadable(state)));
    }
}
