// MATMUL for large matrices. A tile of the result stays in registers while its products are added,
// in the same order as in a plain loop.
#include <algorithm>
#include <cstddef>

namespace {

// A pass reads this much of B, which should fit into the L2 cache.
constexpr ptrdiff_t DEPTH_MAX = 256, COLUMNS_MAX = 128;
constexpr ptrdiff_t TILE_COLUMNS = 4;

struct Matrix {
    char *start;
    ptrdiff_t row_stride, column_stride;

    Matrix(char *first, char *second_row, char *second_column)
        : start(first), row_stride(second_row - first), column_stride(second_column - first) {}

    char *address(ptrdiff_t row, ptrdiff_t column) const {
        return start + row * row_stride + column * column_stride;
    }
};

// Adjacent elements of a column, in two vectors. Those of complex numbers have the real and the
// imaginary parts.
template <typename Real, bool IS_COMPLEX> struct Strip {
    using Vector [[gnu::vector_size(16)]] = Real;
    static constexpr ptrdiff_t LANES = sizeof(Vector) / sizeof(Real);
    static constexpr ptrdiff_t ROWS = IS_COMPLEX ? LANES : 2 * LANES;
    Vector first, second;

    // Calls `visit` with each number's vector, lane and address. Rows past `count` repeat the last.
    template <typename Visit>
    void each_part(char *top, ptrdiff_t stride, ptrdiff_t count, Visit visit) {
#pragma clang loop unroll(full)
        for (ptrdiff_t row = 0; row < ROWS; row++) {
            auto *element = reinterpret_cast<Real *>(top + std::min(row, count - 1) * stride);
            visit(row < LANES ? first : second, row % LANES, element);
            if (IS_COMPLEX) visit(second, row, element + 1);
        }
    }

    void load(char *top, ptrdiff_t stride, ptrdiff_t count) {
        each_part(top, stride, count, [](Vector &part, int lane, Real *at) { part[lane] = *at; });
    }

    void store(char *top, ptrdiff_t stride, ptrdiff_t count) {
        each_part(top, stride, count, [](Vector &part, int lane, Real *at) { *at = part[lane]; });
    }

    void add_product(const Strip &strip, const char *element) {
        auto *factor = reinterpret_cast<const Real *>(element);
        if (IS_COMPLEX) {
            first += strip.first * factor[0] - strip.second * factor[1];
            second += strip.first * factor[1] + strip.second * factor[0];
        } else {
            first += strip.first * factor[0], second += strip.second * factor[0];
        }
    }
};

// The rows, the columns and the part of the depth that a tile covers.
struct Block {
    ptrdiff_t row, rows, column, columns, start, depth;
};

// At the result's edges, a tile computes the last row or column several times.
template <typename Strip>
void multiply_tile(Matrix c, const Strip *a, Matrix b, Block block, bool is_added) {
    Strip sums[TILE_COLUMNS] = {};
    char *results[TILE_COLUMNS], *factors[TILE_COLUMNS];
#pragma clang loop unroll(full)
    for (ptrdiff_t j = 0; j < TILE_COLUMNS; j++) {
        ptrdiff_t column = block.column + std::min(j, block.columns - 1);
        results[j] = c.address(block.row, column), factors[j] = b.address(block.start, column);
        if (is_added) sums[j].load(results[j], c.row_stride, block.rows);
    }
#pragma clang loop unroll_count(2)
    for (ptrdiff_t k = 0; k < block.depth; k++) {
#pragma clang loop unroll(full)
        for (ptrdiff_t j = 0; j < TILE_COLUMNS; j++) {
            sums[j].add_product(a[k], factors[j] + k * b.row_stride);
        }
    }
#pragma clang loop unroll(full)
    for (ptrdiff_t j = 0; j < TILE_COLUMNS; j++) {
        sums[j].store(results[j], c.row_stride, block.rows);
    }
}

template <typename Strip>
void multiply(ptrdiff_t rows, ptrdiff_t columns, ptrdiff_t depth, bool is_added, Matrix c, Matrix a,
              Matrix b) {
    Strip panel[DEPTH_MAX];
    for (ptrdiff_t start = 0; start < depth; start += DEPTH_MAX) {
        ptrdiff_t length = std::min(depth - start, DEPTH_MAX);
        for (ptrdiff_t left = 0; left < columns; left += COLUMNS_MAX) {
            ptrdiff_t right = std::min(columns, left + COLUMNS_MAX);
            for (ptrdiff_t row = 0; row < rows; row += Strip::ROWS) {
                for (ptrdiff_t k = 0; k < length; k++) {
                    panel[k].load(a.address(row, start + k), a.row_stride, rows - row);
                }
                for (ptrdiff_t column = left; column < right; column += TILE_COLUMNS) {
                    Block block{row, rows - row, column, right - column, start, length};
                    multiply_tile(c, panel, b, block, is_added || start > 0);
                }
            }
        }
    }
}

} // namespace

#define MATRIX(name) char *name, char *name##_row, char *name##_column

#define MATMUL(name, Real, IS_COMPLEX)                                                             \
    extern "C" void manyhands_matmul_##name(ptrdiff_t rows, ptrdiff_t columns, ptrdiff_t depth,    \
                                            bool is_added, MATRIX(c), MATRIX(a), MATRIX(b)) {      \
        multiply<Strip<Real, IS_COMPLEX>>(rows, columns, depth, is_added, {c, c_row, c_column},    \
                                          {a, a_row, a_column}, {b, b_row, b_column});             \
    }

MATMUL(real_4, float, false)
MATMUL(real_8, double, false)
MATMUL(complex_4, float, true)
MATMUL(complex_8, double, true)
