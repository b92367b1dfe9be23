package dev.muster.entityapi.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.annotation.JsonIgnore;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.EntityKit;
import dev.muster.sharding.Request;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.WireBean;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Date;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Beans in the style of JPA, with back references and with accessors that do more than get and set. */
class BeanLossTest {
    @WireBean
    static final class Order {
        private List<Line> lines = new ArrayList<>();
        private String currency;
        public Date placed;
        public String note;

        @JsonIgnore
        public String session;

        public List<Line> getLines() {
            return Collections.unmodifiableList(lines);
        }

        public void setLines(List<Line> lines) {
            this.lines = new ArrayList<>(lines);
            lines.forEach(line -> line.order = this);
        }

        public String getCurrency() {
            return currency == null ? "EUR" : currency;
        }

        public void setCurrency(String currency) {
            this.currency = currency;
        }
    }

    @WireBean
    static final class Line {
        public int quantity;

        @JsonIgnore
        Order order;
    }

    @WireBean
    static final class Basket {
        private List<Item> items = List.of();
        public int discount;

        public List<Item> getItems() {
            return items;
        }

        public void setItems(List<Item> items) {
            this.items = items;
            items.forEach(item -> item.basket = this);
        }
    }

    @WireBean
    static final class Item {
        transient Basket basket;
    }

    @WireBean
    static final class Shelf {
        private final List<Book> books;
        public String note;

        Shelf(List<Book> books) {
            this.books = books;
            books.forEach(book -> book.shelf = this);
        }

        public List<Book> getBooks() {
            return books;
        }
    }

    @WireBean
    static final class Book {
        transient Shelf shelf;
    }

    @WireBean
    static final class Person {
        public String name;

        Person() {}

        Person(String first, String last) {
            name = first + " " + last;
        }
    }

    @WireBean
    static final class Card {
        public long id;
        private String number;

        public String getNumber() {
            return number.replaceAll("\\d(?=\\d{4})", "*");
        }

        public void setNumber(String number) {
            this.number = number;
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Card card && id == card.id;
        }

        @Override
        public int hashCode() {
            return Objects.hash(id);
        }
    }

    @WireBean
    static final class Login {
        private String password;

        public String getPassword() {
            return password;
        }

        public void setPassword(String password) {
            this.password = "hash of " + password;
        }
    }

    static final class Wallet extends DurableEntity<Wallet, Wallet.State> {
        record State(Set<Card> cards) {}

        record Put(Set<Card> cards) implements Request<Wallet, Void> {}

        record Numbers() implements Request<Wallet, List<String>> {}

        Wallet() {
            super(new State(Set.of()));
            on(Put.class, put -> save(new State(put.cards())).thenDone());
            on(
                    Numbers.class,
                    get -> reply(
                            state().cards().stream().map(card -> card.number).toList()));
        }
    }

    @Test
    void a_getter_that_hides_a_part_of_its_field_is_refused_although_equals_holds() {
        EntityKit<Wallet> kit = EntityKit.of(Wallet::new, "ann");
        kit.ask(new Wallet.Put(Set.of(card("1234"))));

        assertThatThrownBy(
                        () -> kit.ask(new Wallet.Put(Set.of(card("12345678")))).reply())
                .isInstanceOf(UnserializableMessage.class)
                .hasMessageContaining("the field number of BeanLossTest.Card would be lost");
        assertThat(kit.ask(new Wallet.Numbers()).reply()).containsExactly("1234");
    }

    @Test
    void a_setter_that_changes_its_value_each_time_leaves_a_request_unchanged() {
        Login login = new Login();
        login.setPassword("secret");

        TypeCodec codec = TypeCodec.of(Login.class);
        Login copy = (Login) codec.decode(codec.encodeWithMarks(login));

        assertThat(copy.getPassword()).isEqualTo("hash of secret");
    }

    @Test
    void encoding_leaves_the_back_references_of_the_original_alone() {
        Basket basket = new Basket();
        basket.setItems(List.of(new Item()));

        TypeCodec.of(Basket.class).encodeWithMarks(basket);

        assertThat(basket.getItems().get(0).basket).isSameAs(basket);
    }

    @Test
    void a_back_reference_that_a_setter_restores_is_not_a_loss() {
        Order order = new Order();
        order.placed = Date.from(Instant.EPOCH);
        order.setLines(List.of(new Line(), new Line()));
        TypeCodec codec = TypeCodec.of(Order.class);

        Order copy = (Order) codec.decode(codec.encodeForStorage(order));

        assertThat(copy.placed).isEqualTo(order.placed);
        assertThat(copy.getLines()).hasSize(2).allMatch(line -> line.order == copy);
        assertThat(order.getLines()).allMatch(line -> line.order == order);
    }

    @Test
    void encoding_leaves_the_back_references_that_a_constructor_sets_alone() {
        Shelf shelf = new Shelf(List.of(new Book()));

        TypeCodec.of(Shelf.class).encode(shelf);

        assertThat(shelf.getBooks().get(0).shelf).isSameAs(shelf);
    }

    @Test
    void a_convenience_constructor_is_ignored_if_there_is_one_without_parameters() {
        TypeCodec codec = TypeCodec.of(Person.class);

        Person copy = (Person) codec.decode(codec.encode(new Person("Ann", "Lee")));

        assertThat(copy.name).isEqualTo("Ann Lee");
    }

    private static Card card(String number) {
        Card card = new Card();
        card.setNumber(number);
        return card;
    }
}
