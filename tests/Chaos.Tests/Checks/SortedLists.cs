namespace Chaos.Tests;

static class SortedLists
{
    /// <summary>Counts by binary search. The items that meet the condition must precede all others.</summary>
    public static int CountWhile<T>(this IReadOnlyList<T> items, Func<T, bool> condition)
    {
        var (low, high) = (0, items.Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = condition(items[middle]) ? (middle + 1, high) : (low, middle);
        }
        return low;
    }
}
