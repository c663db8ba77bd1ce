// Original file: thaw/v1/session.proto


export interface Diverged {
}

export interface Diverged__Output {
}
