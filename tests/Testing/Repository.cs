namespace Testing;

/// <summary>Locates the files of the checkout that the running program was built from.</summary>
public static class Repository
{
    /// <summary>The closest parent directory of the running program that contains Operator.sln.</summary>
    public static string Root { get; } = FindRoot();

    /// <summary>The build configuration (Debug or Release). Programs run from bin/CONFIGURATION/FRAMEWORK.</summary>
    public static string Configuration => new DirectoryInfo(AppContext.BaseDirectory).Parent!.Name;

    public static string At(params string[] parts) => Path.Combine([Root, .. parts]);

    public static string Relative(string path) => Path.GetRelativePath(Root, path);

    /// <summary>Returns the path of a project's output in the configuration of the running program.</summary>
    /// <param name="project">The project's directory, relative to <see cref="Root"/>.</param>
    public static string Built(string project, string file) =>
        At(project, "bin", Configuration, new DirectoryInfo(AppContext.BaseDirectory).Name, file);

    /// <summary>Finds files without entering build output, which builds and tests change concurrently.</summary>
    /// <param name="directory">The directory to search, or <c>null</c> for the whole repository.</param>
    public static IEnumerable<string> SourceFiles(string pattern, string? directory = null) =>
        Directory
            .EnumerateFiles(directory ?? Root, pattern)
            .Where(IsSource)
            .Concat(
                Directory
                    .EnumerateDirectories(directory ?? Root)
                    .Where(IsSource)
                    .SelectMany(child => SourceFiles(pattern, child))
            );

    static bool IsSource(string path) =>
        Path.GetFileName(path) is not ("bin" or "obj" or "out" or ".git" or "node_modules" or "TestResults");

    static string FindRoot()
    {
        var directory = new DirectoryInfo(AppContext.BaseDirectory);
        while (directory is not null && !File.Exists(Path.Combine(directory.FullName, "Operator.sln")))
            directory = directory.Parent;
        return directory?.FullName
            ?? throw new DirectoryNotFoundException(
                $"No parent directory of {AppContext.BaseDirectory} contains Operator.sln. Run from a checkout."
            );
    }
}
