using Store.Node.Memory;
using Xunit;

namespace Store.Server.Tests;

/// <summary>
/// Verifies that memory blocks allocated for log entries never overlap, even when they are allocated concurrently.
/// </summary>
public sealed class EntryMemoryTests
{
    [Fact]
    public void Concurrent_allocations_do_not_overlap()
    {
        var allocations = new Memory<byte>[8][];
        Parallel.For(0, allocations.Length, thread =>
        {
            var random = new Random(thread);
            allocations[thread] =
            [
                .. Enumerable
                    .Range(0, 2_000)
                    .Select(_ =>
                        AllocateFilled(
                            random.Next(4) == 0
                                ? random.Next(EntryMemory.MaxSlabAllocationBytes + 10)
                                : random.Next(2_000),
                            (byte)thread
                        )
                    ),
            ];
        });

        for (var thread = 0; thread < allocations.Length; thread++)
            Assert.All(allocations[thread], memory => Assert.False(memory.Span.ContainsAnyExcept((byte)thread)));

        static Memory<byte> AllocateFilled(int length, byte value)
        {
            var memory = EntryMemory.Allocate(length);
            Assert.Equal(length, memory.Length);
            memory.Span.Fill(value);
            return memory;
        }
    }
}
