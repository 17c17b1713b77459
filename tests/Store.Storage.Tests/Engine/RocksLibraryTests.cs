using Store.Storage.Engine;
using Xunit;

namespace Store.Storage.Tests;

public sealed class RocksLibraryTests : IDisposable
{
    readonly TemporaryDirectory directory = new();

    string Library => directory["librocksdb.so"];

    [Fact]
    public void A_missing_library_is_reported_with_its_path_and_not_searched_elsewhere() =>
        Assert.Contains(Library, LoadError(directory[""]), StringComparison.Ordinal);

    [Fact]
    public void An_invalid_library_is_reported_in_one_line_with_its_path()
    {
        File.WriteAllText(Library, "not a library");

        Assert.Contains(Library, Assert.Single(LoadError(directory[""]).Split('\n')), StringComparison.Ordinal);
    }

    [Fact]
    public void An_unknown_directory_does_not_fall_back_to_the_search_path() =>
        Assert.Contains("/proc", LoadError(""), StringComparison.Ordinal);

    public void Dispose() => directory.Dispose();

    static string LoadError(string directory) =>
        Assert.Throws<StorageException>(() => RocksLibrary.Load(directory)).Message;
}
