namespace Store.Config;

/// <summary>Suggests corrections for mistyped names.</summary>
public static class Spelling
{
    /// <summary>Returns the known name with the smallest edit distance, or null if none is close enough.</summary>
    public static string? Nearest(string name, IEnumerable<string> known, int maxEdits)
    {
        var (nearest, edits) = known.Select(one => (one, EditDistance(name, one))).MinBy(pair => pair.Item2);
        return edits <= maxEdits ? nearest : null;
    }

    /// <summary>Computes the Levenshtein distance between two strings.</summary>
    static int EditDistance(string a, string b)
    {
        var row = Enumerable.Range(0, b.Length + 1).ToArray();
        for (var i = 1; i <= a.Length; i++)
        {
            var diagonal = row[0];
            row[0] = i;
            for (var j = 1; j <= b.Length; j++)
            {
                var substituted = diagonal + (a[i - 1] == b[j - 1] ? 0 : 1);
                diagonal = row[j];
                row[j] = Math.Min(substituted, Math.Min(row[j], row[j - 1]) + 1);
            }
        }

        return row[b.Length];
    }
}
