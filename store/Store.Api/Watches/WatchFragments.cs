namespace Store.Api.Watches;

/// <summary>
/// A contiguous range of the events in a watch response. <paramref name="First"/> is the index of the first event, and
/// <paramref name="Count"/> is the number of events.
/// </summary>
readonly record struct WatchFragment(int First, int Count, bool More);

/// <summary>
/// Splits a watch response into fragments as etcd does, for watchers that allow fragmentation. A response that is below
/// the size limit or has a single event is not split. Otherwise, each fragment contains as many events as fit within
/// the limit, but at least one event. Every fragment except the last has the <c>fragment</c> flag set.
/// </summary>
static class WatchFragments
{
    /// <summary>Returns the fragments of a response.</summary>
    /// <param name="envelopeBytes">The size of the response without its events and the <c>fragment</c> field.</param>
    /// <param name="fieldBytes">The encoded size of each event, including its tag and length prefix.</param>
    public static IEnumerable<WatchFragment> Split(long envelopeBytes, IReadOnlyList<long> fieldBytes, long limit)
    {
        const int FragmentFlagBytes = 2;
        var total = envelopeBytes + fieldBytes.Sum();
        if (total < limit || fieldBytes.Count < 2)
        {
            yield return new(0, fieldBytes.Count, false);
            yield break;
        }
        for (var first = 0; first < fieldBytes.Count; )
        {
            var count = 1;
            var size = envelopeBytes + FragmentFlagBytes + fieldBytes[first];
            while (first + count < fieldBytes.Count && size + fieldBytes[first + count] < limit)
                size += fieldBytes[first + count++];
            yield return new(first, count, first + count < fieldBytes.Count);
            first += count;
        }
    }
}
