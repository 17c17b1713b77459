namespace Store;

/// <summary>"/a, /b, /c and 12 more".</summary>
/// <param name="names">The first of them.</param>
readonly struct AbbreviatedList(IReadOnlyList<string> names, long all)
{
    public const int Max = 3;

    public override string ToString()
    {
        var shown = names.Take(Max).ToArray();
        var more = all - shown.Length;
        return string.Join(", ", shown) + (more > 0 && shown.Length > 0 ? $" and {more} more" : "");
    }
}
