namespace Operator.Api.Schema;

/// <summary>Upper bounds that several fields share.</summary>
public static class Limits
{
    /// <summary>
    /// The upper bounds for durations. No duration may exceed about a century, because a Go duration cannot represent
    /// more than 292 years.
    /// </summary>
    public const int MaxHours = 876_000,
        MaxSeconds = 999_999_999;

    /// <summary>The maximum number of members in a status or a member list. Both are untrusted input.</summary>
    public const int MaxMembers = 20;
}
