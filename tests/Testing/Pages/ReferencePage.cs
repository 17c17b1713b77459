using System.Text;
using System.Text.RegularExpressions;

namespace Testing;

/// <summary>
/// Builds a Markdown reference page from the code. The page consists of headings, paragraphs and lists of names with
/// descriptions, and is wrapped so that it is also readable as plain text.
/// </summary>
public sealed partial class ReferencePage(string title, string command)
{
    const int Width = 120;

    readonly StringBuilder text = new(
        $"# {title}\n\nThis page is generated from the source code. Do not edit it manually. To regenerate it,"
            + $" run:\n\n```sh\n{command}\n```\n"
    );

    bool inList;

    public void Heading(string heading) => Paragraph(heading);

    public void Paragraph(string paragraph)
    {
        inList = false;
        text.Append('\n').Append(Wrapped(paragraph, "")).Append('\n');
    }

    /// <summary>Adds a list entry.</summary>
    /// <param name="details">The text that follows the name, such as the type and default value.</param>
    public void Entry(string name, string details, string description)
    {
        if (!inList)
            text.Append('\n');
        inList = true;
        text.Append(Wrapped($"- `{name}`{details}{(description.Length > 0 ? ": " : "")}{Markdown(description)}", "  "))
            .Append('\n');
    }

    /// <summary>
    /// Converts a program's --help output to Markdown. In the input, each name is indented, and its description follows
    /// in a second column or on the next lines.
    /// </summary>
    public void Help(string help)
    {
        var lines = help.Split('\n').Select(line => line.TrimEnd()).ToArray();
        for (var i = 0; i < lines.Length; i++)
        {
            if (lines[i].Length == 0)
                continue;
            if (lines[i][0] != ' ')
            {
                var paragraph = lines[i];
                // A line that starts with a lowercase letter or a flag continues the previous sentence.
                for (; i + 1 < lines.Length && lines[i + 1] is [(>= 'a' and <= 'z') or '-', ..]; i++)
                    paragraph += " " + lines[i + 1];
                Paragraph(Markdown(paragraph));
                continue;
            }
            var columns = Columns().Match(lines[i]);
            var description = columns.Groups[2].Value;
            for (; i + 1 < lines.Length && Continuation().IsMatch(lines[i + 1]); i++)
                description += " " + lines[i + 1].Trim();
            Entry(columns.Groups[1].Value, "", description.Trim());
        }
    }

    /// <summary>
    /// Returns whether the file matches this page. If UPDATE_GOLDEN=1 is set, the file is overwritten first.
    /// </summary>
    public bool MatchesFile(string file)
    {
        if (Environment.GetEnvironmentVariable("UPDATE_GOLDEN") == "1")
            File.WriteAllText(file, text.ToString());
        return File.Exists(file) && File.ReadAllText(file) == text.ToString();
    }

    static string Markdown(string plain) =>
        plain.Replace("<", "&lt;", StringComparison.Ordinal).Replace("*", @"\*", StringComparison.Ordinal);

    static string Wrapped(string paragraph, string indentation)
    {
        var lines = new List<string> { "" };
        foreach (var word in paragraph.Split(' '))
        {
            if (lines[^1].Length + 1 + word.Length > Width && lines[^1].Length > 0)
                lines.Add(indentation + word);
            else
                lines[^1] += lines[^1].Length == 0 ? word : " " + word;
        }
        return string.Join('\n', lines);
    }

    [GeneratedRegex(@"^ +(\S.*?)(?:\s{2,}(\S.*))?$")]
    private static partial Regex Columns();

    [GeneratedRegex("^ {6,}")]
    private static partial Regex Continuation();
}
