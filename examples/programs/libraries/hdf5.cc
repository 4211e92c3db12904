#include <H5Cpp.h>
#include <hdf5_hl.h>

#include <cstdio>
#include <vector>

int main() {
    hsize_t shape[] = {300, 200}, chunk[] = {64, 64};
    std::vector<double> field(shape[0] * shape[1]);
    for (size_t at = 0; at < field.size(); at++) field[at] = at % 977 / 8.0;
    {
        H5::H5File file("field.h5", H5F_ACC_TRUNC);
        H5::DSetCreatPropList options;
        options.setChunk(2, chunk);
        options.setShuffle();
        options.setDeflate(4);
        H5::DataSpace space(2, shape);
        file.createDataSet("heat", H5::PredType::IEEE_F32BE, space, options)
            .write(field.data(), H5::PredType::NATIVE_DOUBLE);
        H5LTset_attribute_string(file.getId(), "heat", "unit", "kelvin");
    }
    std::vector<int> rounded(field.size());
    char unit[16] = "";
    {
        H5::H5File file("field.h5", H5F_ACC_RDONLY);
        H5LTread_dataset_int(file.getId(), "heat", rounded.data());
        H5LTget_attribute_string(file.getId(), "heat", "unit", unit);
        H5::Exception::dontPrint();
        try {
            file.openDataSet("cold");
        } catch (const H5::Exception &) {
            std::puts("no such dataset");
        }
    }
    long sum = 0;
    for (int value : rounded) sum += value;
    std::printf("%ld %s\n", sum, unit);
    // The file has the times of its changes.
    return std::remove("field.h5");
}
