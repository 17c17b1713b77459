namespace Operator.Core;

/// <summary>Between two trials passes as much time as before the first of them: most errors pass at once. The longest
/// pause is half a minute.</summary>
static class ExponentialBackoff
{
    static readonly TimeSpan Longest = TimeSpan.FromSeconds(30);

    /// <param name="since">When it began.</param>
    /// <param name="last">When it was last tried.</param>
    public static bool IsOver(DateTime since, DateTime last, DateTime now) =>
        now - last >= (last - since < Longest ? last - since : Longest);
}
