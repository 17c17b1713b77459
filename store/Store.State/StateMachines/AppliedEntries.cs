using Store.Raft.Log;

namespace Store.State.StateMachines;

/// <summary>Describes a batch of entries that were applied together. Used for metrics.</summary>
/// <param name="Operations">
/// A bit mask in which bit n is set if the batch contained the operation with field number n in
/// <see cref="Protocol.Replicated.Command"/>.
/// </param>
public readonly record struct AppliedEntries(Entry? First, int Count, ulong Operations);
