using Store.Storage.Files;
using Xunit;

namespace Store.Storage.Tests;

public sealed class ObsoleteFileTests : IDisposable
{
    const int Length = 3 * ObsoleteFile.StepBytes;

    readonly TemporaryDirectory directory = new();
    readonly string path;

    public ObsoleteFileTests()
    {
        path = Path.Combine(directory.Path, "obsolete");
        File.WriteAllBytes(path, new byte[Length]);
    }

    [Fact]
    public void A_file_is_freed_in_steps_after_it_has_been_deleted()
    {
        List<bool> existedAtStep = [];
        ObsoleteFile.Remove(path, () => File.Delete(path), () => existedAtStep.Add(File.Exists(path)));
        Assert.Equal([false, false], existedAtStep);
    }

    [Fact]
    public void A_file_that_is_still_being_read_keeps_its_content()
    {
        using var reader = File.OpenHandle(path);
        ObsoleteFile.Remove(path, () => File.Delete(path));
        Assert.Equal(Length, RandomAccess.GetLength(reader));
    }

    [Fact]
    public void A_file_with_another_hard_link_keeps_its_content()
    {
        Assert.Equal(0, LibC.Link(path, path + ".link"));
        ObsoleteFile.Remove(path, () => File.Delete(path));
        Assert.Equal(Length, new FileInfo(path + ".link").Length);
    }

    [Fact]
    public void A_file_that_cannot_be_deleted_keeps_its_content()
    {
        _ = Assert.Throws<IOException>(() => ObsoleteFile.Remove(path, () => throw new IOException()));
        Assert.Equal(Length, new FileInfo(path).Length);
    }

    public void Dispose() => directory.Dispose();
}
