using Xunit;

namespace Chaos.Tests;

public sealed class DiskTests : IDisposable
{
    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("store-chaos-");

    [Theory]
    [InlineData("conv=notrunc", false)]
    [InlineData("conv=notrunc oflag=direct", false)]
    [InlineData("conv=notrunc,fdatasync oflag=direct", true)]
    public async Task A_power_loss_keeps_only_synced_writes(string flags, bool isKept)
    {
        Prerequisite.RequireRoot("Mounting a file system");
        await using var disk = new Disk(directory.FullName);
        await disk.FormatAsync(mebibytes: 32);
        var file = Path.Combine(disk.MountPoint, "file");
        await Script.RunAsync($"dd if=/dev/zero of='{file}' bs=4K count=1 conv=fsync");
        await Script.RunAsync($"dd if=/dev/urandom of='{file}' bs=4K count=1 {flags}");
        disk.CutPower();
        await disk.RemountAsync();
        Assert.Equal(isKept, FileFaults.UsedBytes(file) > 0);
    }

    public void Dispose() => directory.Delete(recursive: true);
}
