namespace Store.Fuzz;

/// <summary>The temporary directory of this process, for parsers that read files.</summary>
static class Scratch
{
    static readonly string Root = Directory.CreateTempSubdirectory("fuzz-").FullName;

    public static string PathOf(string name) => Path.Combine(Root, name);

    /// <returns>The path of the file.</returns>
    public static string Write(string name, ReadOnlySpan<byte> content)
    {
        var path = PathOf(name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllBytes(path, content);
        return path;
    }

    public static void Delete() => Directory.Delete(Root, recursive: true);
}
