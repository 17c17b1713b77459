namespace Store.Fuzz;

/// <summary>Provides a per-process temporary directory for parsers that read files.</summary>
static class Scratch
{
    static readonly string Root = Directory.CreateTempSubdirectory("fuzz-").FullName;

    public static string PathOf(string name) => Path.Combine(Root, name);

    /// <summary>Writes a file and returns its path.</summary>
    public static string Write(string name, ReadOnlySpan<byte> content)
    {
        var path = PathOf(name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllBytes(path, content);
        return path;
    }

    public static void Delete() => Directory.Delete(Root, recursive: true);
}
