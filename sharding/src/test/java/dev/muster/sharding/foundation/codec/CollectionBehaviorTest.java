package dev.muster.sharding.foundation.codec;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonProperty;
import dev.muster.sharding.WireBean;
import dev.muster.sharding.foundation.codec.StateStructure.Use;
import java.time.DayOfWeek;
import java.time.Instant;
import java.time.LocalDate;
import java.time.Year;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The collections and the defaults of a state behave the same after a restart, or the state is refused. */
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
    void a_priority_queue_is_refused() {
        Poll poll = new Poll();
        poll.voters = new PriorityQueue<>();

        assertThat(findLoss(poll).orElseThrow()).contains("voters", "differently after a restart");
    }

    @Test
    void a_map_in_access_order_is_refused_and_keeps_its_order() {
        Poll poll = new Poll();
        poll.recent = new LinkedHashMap<>(4, 1, true);
        List.of("b", "c", "a").forEach(key -> poll.recent.put(key, 1L));

        assertThat(findLoss(poll).orElseThrow()).contains("recent");
        assertThat(poll.recent.keySet()).containsExactly("b", "c", "a");
    }

    @Test
    void the_collections_of_a_bean_keep_their_behavior() {
        Poll poll = new Poll();
        poll.voters = new HashSet<>();
        poll.days = EnumSet.of(DayOfWeek.FRIDAY);
        poll.recent = new TreeMap<>();

        Poll copy = copyOf(poll);

        assertThat(findLoss(poll)).isEmpty();
        assertThat(copy.voters).isInstanceOf(Set.class);
        assertThat(copy.days).isInstanceOf(EnumSet.class).containsExactly(DayOfWeek.FRIDAY);
        assertThat(copy.recent).isInstanceOf(TreeMap.class);
    }

    record Teams(Map<String, Set<Integer>> ranks, EnumMap<DayOfWeek, EnumSet<DayOfWeek>> swaps) {}

    @Test
    void the_nested_collections_of_a_record_keep_their_behavior() {
        Teams teams = new Teams(
                new TreeMap<>(Map.of("red", new TreeSet<>(Set.of(2, 1)))),
                new EnumMap<>(Map.of(DayOfWeek.MONDAY, EnumSet.noneOf(DayOfWeek.class))));

        Teams copy = copyOf(teams);

        assertThat(copy).isEqualTo(teams);
        assertThat(copy.ranks()).isInstanceOf(TreeMap.class);
        assertThat(copy.ranks().get("red")).isInstanceOf(TreeSet.class);
    }

    record Unordered(long rank) {}

    record Ordered(long rank) implements Comparable<Ordered> {
        @Override
        public int compareTo(Ordered other) {
            return Long.compare(rank, other.rank);
        }
    }

    record Before(Set<Ordered> all) {}

    record After(Set<Unordered> all) {}

    @Test
    void a_sorted_set_is_read_by_a_release_whose_elements_have_no_order() {
        Cbor stored = TypeCodec.of(Before.class).encode(new Before(new TreeSet<>(Set.of(new Ordered(1)))));

        assertThat(TypeCodec.of(After.class).decodeStrict(stored)).isEqualTo(new After(Set.of(new Unordered(1))));
    }

    @SuppressWarnings("unchecked") // The codec is that of the value's class.
    private static <T> T copyOf(T value) {
        TypeCodec codec = TypeCodec.of(value.getClass());
        return (T) Objects.requireNonNull(codec.decode(codec.encodeForStorage(value)));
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
        assertThat(InitialValues.isChanging(Trial.class, "endSecond")).isTrue();
    }

    @WireBean
    public static class Offer {
        private static final LocalDate FIRST_DAY = LocalDate.of(2000, 1, 1);

        public final String title;
        public final List<Poll> polls;
        public UUID token = UUID.randomUUID();
        public LocalDate lastDay = LocalDate.now(ZoneOffset.UTC).plusDays(30);
        public String day = LocalDate.now(ZoneOffset.UTC).toString();
        public int year = Year.now(ZoneOffset.UTC).getValue();
        public LocalDate firstDay = FIRST_DAY;
        public String language = "en";

        @JsonCreator
        public Offer(@JsonProperty("title") String title, @JsonProperty("polls") List<Poll> polls) {
            this.title = title.strip();
            this.polls = List.copyOf(polls);
        }
    }

    @Test
    void a_changing_initial_value_is_found_in_a_bean_with_constructor_parameters() {
        assertThat(Stream.of("token", "lastDay", "day", "year", "firstDay", "language", "title")
                        .filter(name -> InitialValues.isChanging(Offer.class, name)))
                .containsExactly("token", "lastDay", "day", "year");
    }

    private static Optional<String> findLoss(Object state) {
        TypeCodec codec = TypeCodec.of(state.getClass());
        return new StateStructure(state, Use.COPIED_STATE).findLoss(() -> codec.decode(codec.encodeReadable(state)));
    }
}
