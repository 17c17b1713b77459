using System.Globalization;
using System.Text;
using Store.Protocol;
using Store.State.Engine;

namespace Store.Storage.Files;

/// <summary>
/// Reads and atomically writes small, human-readable files of "name value" lines. The last line contains the CRC of the
/// preceding lines.
/// <code>
///   format 1
///   cluster cdf818194e3a8c32
///   member 8e9e05c52164694d
///   crc32c 1f2e3d4c
/// </code>
/// </summary>
static class ChecksummedText
{
    const string CrcName = "crc32c";

    internal static void Write(string path, params IEnumerable<(string Name, string Value)> lines) =>
        Disk.WriteAtomically(path, Encode(lines));

    /// <summary>
    /// Rewrites the file if its content on disk differs from the given lines. Returns a description of the problem, or
    /// <c>null</c> if the file was intact.
    /// </summary>
    internal static string? Repair(string path, IEnumerable<(string Name, string Value)> lines, ScrubReader reader)
    {
        var expected = Encode(lines);
        var problem = reader.FindCorruption(path, content => StreamChecks.Equal(content, expected));
        if (problem is not null)
            Disk.WriteAtomically(path, expected);
        return problem;
    }

    /// <summary>Formats lines without a checksum, in the form that <see cref="Parse"/> reads.</summary>
    internal static string Join(IEnumerable<(string Name, string Value)> lines) =>
        string.Concat(lines.Select(line => $"{line.Name} {line.Value}\n"));

    static byte[] Encode(IEnumerable<(string Name, string Value)> lines)
    {
        var text = Join(lines);
        return Encoding.UTF8.GetBytes($"{text}{CrcName} {Crc(text)}\n");
    }

    /// <summary>Reads and verifies a file. Returns <c>null</c> if the file does not exist.</summary>
    internal static ChecksummedLines? Read(string path)
    {
        if (!Disk.Exists(path))
            return null;
        var text = Disk.TryRead(path, () => File.ReadAllText(path));
        var end = text.LastIndexOf(CrcName, StringComparison.Ordinal);
        if (end < 0 || text[end..] != $"{CrcName} {Crc(text[..end])}\n")
            throw new StorageException(ExitCode.DataCorrupt, $"{path}: the file is corrupt (CRC mismatch)");
        return Parse(path, text[..end]);
    }

    internal static ChecksummedLines Parse(string source, string text)
    {
        var lines = text.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        return new(source, [.. lines.Select(line => (line.Split(' ', 2)[0], line.Split(' ', 2)[^1]))]);
    }

    static string Crc(string text) =>
        Crc32C.Compute(Encoding.UTF8.GetBytes(text)).ToString("x8", CultureInfo.InvariantCulture);
}

sealed class ChecksummedLines(string path, IReadOnlyList<(string Name, string Value)> lines)
{
    internal string Text(string name) =>
        All(name).FirstOrDefault() ?? throw new StorageException($"{path}: the line '{name}' is missing");

    internal string? TextOrNull(string name) => All(name).FirstOrDefault();

    internal IEnumerable<string> All(string name) => lines.Where(line => line.Name == name).Select(line => line.Value);

    internal ulong Number(string name, bool hexadecimal = false) => Parse(Text(name), hexadecimal);

    internal ulong Parse(string value, bool hexadecimal = false) =>
        ulong.TryParse(
            value,
            hexadecimal ? NumberStyles.AllowHexSpecifier : NumberStyles.None,
            CultureInfo.InvariantCulture,
            out var number
        )
            ? number
            : throw new StorageException($"{path}: '{value}' is not a number");

    /// <summary>Returns whether the value is a plain file name that cannot refer to another directory.</summary>
    internal static bool IsFileName(string value) =>
        value is { Length: > 0 and < 100 } and not ['.', ..]
        && value.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_');

    internal string FileName(string value) =>
        IsFileName(value) ? value : throw new StorageException($"{path}: '{value}' is not a valid file name");

    internal void RequireFormat(ulong known)
    {
        if (Number("format") is var format && format != known)
            throw new StorageException(
                ExitCode.DataIncompatible,
                $"{path}: the file has format {format}, but this version supports only format {known}; run the version"
                    + $" that wrote it"
            );
    }
}
