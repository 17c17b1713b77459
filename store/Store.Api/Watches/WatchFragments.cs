namespace Store.Api.Watches;

/// <summary>
/// A contiguous range of the events in a watch response. <paramref name="First"/> is the index of the first event, and
/// <paramref name="Count"/> is the number of events.
/// </summary>
readonly record struct WatchFragment(int First, int Count, bool More)
{
    /// <summary>The encoded size of the events, if the fragment is a result of splitting a response.</summary>
    public long Bytes { get; init; }
}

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
    public static IEnumerable<WatchFragment> Split(long envelopeBytes, IEnumerable<long> fieldBytes, long limit)
    {
        const int FragmentFlagBytes = 2;
        var fragment = default(WatchFragment);
        using var sizes = fieldBytes.GetEnumerator();
        for (var hasNext = sizes.MoveNext(); hasNext; )
        {
            var bytes = sizes.Current;
            hasNext = sizes.MoveNext();
            var flagBytes = fragment.First == 0 && !hasNext ? 0 : FragmentFlagBytes;
            if (fragment.Count > 0 && envelopeBytes + flagBytes + fragment.Bytes + bytes >= limit)
            {
                yield return fragment with
                {
                    More = true,
                };
                fragment = new WatchFragment(fragment.First + fragment.Count, Count: 0, More: false);
            }
            fragment = fragment with { Count = fragment.Count + 1, Bytes = fragment.Bytes + bytes };
        }
        yield return fragment;
    }
}
