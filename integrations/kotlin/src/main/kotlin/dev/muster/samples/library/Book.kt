package dev.muster.samples.library

import dev.muster.sharding.EventSourcedEntity
import dev.muster.sharding.Request
import java.time.Duration

@JvmInline value class MemberId(val value: String)

/** One copy of a book. It is lent to one member at a time, who gets a notice when the loan is overdue. */
class Book : EventSourcedEntity<Book, Book.State, Book.Event>(State.OnShelf) {
    sealed interface Command<R : Any> : Request<Book, R>

    data class Lend(val to: MemberId, val period: Duration = Duration.ofDays(14)) : Command<Unit>

    data object Return : Command<Unit>

    data object Expire : Command<Unit>

    data object Get : Command<State>

    sealed interface Event

    data class Lent(val to: MemberId) : Event

    data object Expired : Event

    data object Returned : Event

    sealed interface State {
        data object OnShelf : State

        data class OnLoan(val to: MemberId, val isOverdue: Boolean = false) : State
    }

    init {
        on(Lend::class.java) { lend ->
            if (state() is State.OnLoan) reject("${id()} is on loan")
            else persist(Lent(lend.to)).remind("due", lend.period, Expire).thenReply {}
        }
        on(Return::class.java) { persist(Returned).cancelReminder("due").thenReply {} }
        on(Expire::class.java) {
            when (val loan = state()) {
                State.OnShelf -> reply(Unit)
                is State.OnLoan ->
                    persist(Expired)
                        .thenSend(entity(Member::class.java, loan.to.value), Member.Notify("${id()} is overdue"))
                        .thenReply {}
            }
        }
        on(Get::class.java) { reply(state()) }
    }

    override fun apply(state: State, event: Event): State =
        when (event) {
            is Lent -> State.OnLoan(event.to)
            Expired -> if (state is State.OnLoan) state.copy(isOverdue = true) else state
            Returned -> State.OnShelf
        }
}
