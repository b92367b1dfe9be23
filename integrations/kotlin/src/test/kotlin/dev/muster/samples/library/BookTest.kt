package dev.muster.samples.library

import dev.muster.sharding.EntityKit
import java.time.Duration
import org.assertj.core.api.Assertions.assertThat
import org.junit.jupiter.api.Test

class BookTest {
    private val ann = MemberId("ann")
    private val book = EntityKit.of(::Book, "emma")

    @Test
    fun a_loan_is_stored_as_an_event_and_the_reply_is_unit() {
        val outcome = book.ask(Book.Lend(ann))

        assertThat(outcome.events()).containsExactly(Book.Lent(ann))
        assertThat(outcome.reply()).isSameAs(Unit)
    }

    @Test
    fun a_book_on_loan_is_not_lent_again_after_a_restart() {
        book.ask(Book.Lend(ann))

        book.restart()

        assertThat(book.ask(Book.Lend(MemberId("bob"))).rejection()).contains("emma is on loan")
    }

    @Test
    fun an_overdue_loan_sends_a_notice() {
        book.ask(Book.Lend(ann))

        book.advance(Duration.ofDays(14))

        assertThat(book.state()).isEqualTo(Book.State.OnLoan(ann, isOverdue = true))
        assertThat(book.sent().map { it.request() }).containsExactly(Member.Notify("emma is overdue"))
    }

    @Test
    fun a_returned_book_is_on_the_shelf() {
        book.restartFromEvents(Book.Lent(ann), Book.Expired, Book.Returned)

        assertThat(book.ask(Book.Get).reply()).isSameAs(Book.State.OnShelf)
    }
}
