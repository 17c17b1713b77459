namespace Store.Cli.Output;

/// <summary>Prints rows as aligned columns.</summary>
public static class TextTable
{
    public static void Write(TextWriter output, IReadOnlyList<string[]> rows)
    {
        var widths = rows[0].Select((_, column) => rows.Max(row => row[column].Length)).ToList();
        foreach (var row in rows)
            output.WriteLine(string.Join("  ", row.Select((cell, column) => cell.PadRight(widths[column]))).TrimEnd());
    }

    /// <summary>Prints pairs of a label and a value, and omits those without a value.</summary>
    public static void WriteFields(TextWriter output, IEnumerable<string[]> fields) =>
        Write(output, [.. fields.Where(field => field[1].Length > 0)]);
}
